package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// RotateAuditLog makes a node start a new segment of its audit log. The call goes to the first
// configured address. It requires update and sudo on sys/audit-rotate.
func (s Sys) RotateAuditLog(ctx context.Context) (wire.AuditRotation, error) {
	return fetch[wire.AuditRotation](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-rotate", pinned: true, mutates: true, unkeyed: true})
}
