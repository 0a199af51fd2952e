package api

import "github.com/signet-kms/signet/kms"

// auditProofRoutes returns the routes that prove the audit logs.
func auditProofRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "GET", pattern: "sys/audit-log/trees", action: "sys/audit-log/trees", timeout: commit,
			doc:   "List the hash trees over the audit logs of all nodes, with their keys, checkpoints and findings.",
			serve: fetch(k.Proof.Logs)},
		{methods: "POST PUT", pattern: "sys/audit-log/checkpoint", action: "sys/audit-log/checkpoint",
			doc:   "Have every node make a checkpoint of its audit log, and keep what a later proof from it needs.",
			serve: write(k.Proof.Checkpoint)},
		{methods: "POST PUT", pattern: "sys/audit-log/verify", action: "sys/audit-log/verify",
			doc: "Have every node compare its audit log with its checkpoint. Repeat with the id until it is done. " +
				"Needs sudo.",
			serve: write(k.Proof.Verify)},
		{methods: "POST PUT", pattern: "sys/audit-log/consistency", action: "sys/audit-log/consistency",
			doc:   "Prove that a checkpoint of an audit log extends an earlier one.",
			serve: write(k.Proof.Consistency)},
		{methods: "POST PUT", pattern: "sys/audit-log/receipt", action: "sys/audit-log/receipt",
			doc:   "Return an audit record with the proof that it is in its node's log. Needs sudo.",
			serve: write(k.Proof.Receipt)},
		{methods: "POST PUT", pattern: "sys/audit-log/acknowledge", action: "sys/audit-log/acknowledge",
			doc:   "End the alarms of findings against an audit log, with a reason. Needs sudo.",
			serve: update(k.Proof.Acknowledge)},
		{methods: "GET", pattern: "sys/audit-tiles/{tree}/checkpoint", action: "sys/audit-tiles/checkpoint",
			timeout: commit,
			doc:     "Read the checkpoint of an audit log as text, for a monitor (c2sp.org/tlog-tiles).",
			serve:   direct(serveAuditCheckpoint, rawResponse("text/plain"))},
		{methods: "GET", pattern: "sys/audit-tiles/{tree}/tile/{level}/{index}", action: "sys/audit-tiles/tile",
			timeout: commit,
			doc:     "Read a hash tile of an audit log. The index is such as 000, x001/234 or 000.p/5.",
			serve:   direct(serveAuditTile, rawResponse("application/octet-stream"))},
	}
}
