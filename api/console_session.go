package api

import (
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
)

var errNoConsole = errs.Errorf(errs.Unsupported, "this node has no console: its configuration says ui = false")

// isForConsole reports whether the console answers the request. It also gets a browser that asks for
// the root, where other clients get a 404.
func (rq *request) isForConsole() bool {
	path := rq.r.URL.Path
	return rq.s.cfg.Console != nil && (path == "/ui" || strings.HasPrefix(path, "/ui/") || path == "/" && strings.HasPrefix(rq.r.Header.Get("Accept"), "text/html")) &&
		(!rq.s.cfg.LoopbackOnly || loopbackHost(rq.r.Host)) && rq.checkHealthOnly() == nil
}

func listLogins(rq *request, _ *nothing) (*wire.ConsoleLogins, error) {
	rq.withoutRecord()
	if err := rq.begin(true); err != nil {
		return nil, err
	}
	return rq.s.kms.Mounts.ConsoleLogins(rq.call)
}

type sessionQuery struct {
	OwnToken Param `json:"own_token" type:"boolean"` // Revoke the token of an external login when the session ends.
}

func openSession(rq *request, q *sessionQuery, _ *nothing) (*wire.ConsoleSession, error) {
	own, err := q.OwnToken.Explicit()
	if rq.s.cfg.Console == nil {
		err = errNoConsole
	}
	if err != nil {
		return nil, err
	}
	token, session, err := rq.s.kms.Auth.OpenSession(rq.context(), rq.call, own)
	if err == nil {
		session.Session = wire.SecretOf(splitSessionToken(rq.w, rq.r, token.Reveal(), rq.call.View.Cluster.ID, auth.SessionMaxTTL))
	}
	return session, err
}

func closeSession(rq *request, _ *nothing) (nothing, error) {
	err := rq.s.kms.Auth.CloseSession(rq.context(), rq.call)
	if err == nil {
		deleteSessionCookie(rq.w, rq.r)
	}
	return nothing{}, err
}
