package client

import (
	"context"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// AuditHistoryQuery selects the changes to one object, or to all.
type AuditHistoryQuery struct {
	// Kind is "policy", "role", "auth", "auth-config", "application", "client", "profile", "foreign-issuer", or
	// "approval-rule". The kind "all" selects every object, and takes no Name. It and "foreign-issuer" need a server of
	// release 0.8.0 or later.
	Kind string
	// Name may start with the object's mount or issuer, as in "jwt/ci" or "acme/access". Otherwise, it selects the
	// objects with that name on every mount or issuer.
	Name string

	From, To    time.Time // To is exclusive
	Nodes       []string  // search only these nodes
	SkipRemoved bool      // don't report removed nodes as missing

	After string // Next of the previous page, which must have had the same query
}

// AuditHistory returns one page of an object's changes, newest first. Continue while Next is set, even after an
// empty page. A missing node is not an error, so check Incomplete. It requires read and sudo on sys/audit/history.
func (s Sys) AuditHistory(ctx context.Context, q AuditHistoryQuery) (wire.AuditHistory, error) {
	scope := AuditFilter{From: q.From, To: q.To, Nodes: q.Nodes, SkipRemoved: q.SkipRemoved}
	query := scope.query(map[string]string{"kind": q.Kind, "name": q.Name, "after": q.After})
	return fetch[wire.AuditHistory](ctx, s.c, call{method: http.MethodGet, path: "sys/audit/history", query: query})
}
