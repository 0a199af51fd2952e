package api

import "github.com/signet-kms/signet/client/wire"

// auditProofRoutes returns the routes that prove the audit logs.
func (s *Server) auditProofRoutes() []*route {
	k := s.kms
	return []*route{
		{"GET", "sys/audit-log/trees", noBody, commit, token, signetAPI, "sys/audit-log/trees",
			"List the hash trees over the audit logs of all nodes, with their keys, checkpoints and findings.", handle(listAuditLogs)},
		{"POST PUT", "sys/audit-log/checkpoint", controlBody, commit, token, signetAPI, "sys/audit-log/checkpoint",
			"Have every node make a checkpoint of its audit log, and keep what a later proof from it needs.", write(k.Proof.Checkpoint)},
		{"POST PUT", "sys/audit-log/verify", controlBody, commit, token, signetAPI, "sys/audit-log/verify",
			"Have every node compare its audit log with its checkpoint. Repeat with the id until it is done. Needs sudo.",
			write(k.Proof.Verify)},
		{"POST PUT", "sys/audit-log/consistency", controlBody, commit, token, signetAPI, "sys/audit-log/consistency",
			"Prove that a checkpoint of an audit log extends an earlier one.", write(k.Proof.Consistency)},
		{"POST PUT", "sys/audit-log/receipt", controlBody, commit, token, signetAPI, "sys/audit-log/receipt",
			"Return an audit record with the proof that it is in its node's log. Needs sudo.", write(k.Proof.Receipt)},
		{"POST PUT", "sys/audit-log/acknowledge", controlBody, commit, token, signetAPI, "sys/audit-log/acknowledge",
			"End the alarms of findings against an audit log, with a reason. Needs sudo.", update(k.Proof.Acknowledge)},
		{"GET", "sys/audit-tiles/{tree}/checkpoint", noBody, commit, token, signetAPI, "sys/audit-tiles/checkpoint",
			"Read the checkpoint of an audit log as text, for a monitor (c2sp.org/tlog-tiles).", serveAuditCheckpoint},
		{"GET", "sys/audit-tiles/{tree}/tile/{level}/{index}", noBody, commit, token, signetAPI, "sys/audit-tiles/tile",
			"Read a hash tile of an audit log. The index is such as 000, x001/234 or 000.p/5.", serveAuditTile},
	}
}

func listAuditLogs(rq *request, _ *nothing) (wire.AuditLogs, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.Proof.Logs(ctx, rq.call)
}
