package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// RotateAuditLog closes the active segment of the audit log of one node, that of the
// first address. The token needs update and sudo on sys/audit-rotate.
func (s Sys) RotateAuditLog(ctx context.Context) (wire.AuditRotation, error) {
	return fetch[wire.AuditRotation](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-rotate", here: true, effect: true, unkeyed: true})
}
