package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/gorilla/mux"

	"github.com/signet-kms/signet/kms"
)

// auditQuery adapts a method of package auditquery, which parses the query string and sets its own
// deadlines.
func auditQuery[Resp any](method func(context.Context, *kms.Call, string) (Resp, error)) handler {
	return handle(func(rq *request, _ *nothing) (Resp, error) {
		ctx, cancel := ignoringHalfClose(rq.r, halfCloseWindow)
		defer cancel()
		return method(ctx, rq.call, rq.rawQuery())
	})
}

// shadowsAuditDevice reports whether a path template is a special case of Vault's sys/audit/{name}.
func shadowsAuditDevice(template string) bool {
	name, ok := strings.CutPrefix(template, "/v1/sys/audit/")
	return ok && !isVariable(name)
}

// notForAuditDevice leaves the methods of sys/audit/{name} to that route, even for a device named
// "search".
func notForAuditDevice(r *http.Request, _ *mux.RouteMatch) bool {
	return r.Method != http.MethodPost && r.Method != http.MethodPut && r.Method != http.MethodDelete
}
