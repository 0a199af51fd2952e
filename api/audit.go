package api

import "github.com/signet-kms/signet/client/wire"

func rotateAuditLog(rq *request, _ *nothing) (*wire.AuditRotation, error) {
	node, first, err := rq.s.kms.Sys.RotateAuditLog(rq.call)
	return &wire.AuditRotation{Node: node, FirstSeq: first}, err
}
