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
	call, err := rq.begin(true)
	if err != nil {
		return nil, err
	}
	rq.call = call
	return rq.s.kms.Mounts.ConsoleLogins(call)
}

func openSession(rq *request, _ *nothing) (*wire.ConsoleSession, error) {
	own, err := rq.query().explicit("own_token")
	if rq.s.cfg.Console == nil {
		err = errNoConsole
	}
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return nil, err
	}
	ctx, cancel := rq.context()
	defer cancel()
	token, session, err := rq.s.kms.Auth.OpenSession(ctx, rq.call, own)
	if err == nil {
		session.Session = wire.SecretOf(splitSessionToken(rq.w, rq.r, token.Reveal(), rq.call.View.Cluster.ID, auth.SessionMaxTTL))
	}
	return session, err
}

func renewSession(rq *request, _ *nothing) (*wire.ConsoleSession, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.Auth.RenewSession(ctx, rq.call)
}

func closeSession(rq *request, _ *nothing) (nothing, error) {
	ctx, cancel := rq.context()
	defer cancel()
	err := rq.s.kms.Auth.CloseSession(ctx, rq.call)
	if err == nil {
		deleteSessionCookie(rq.w, rq.r)
	}
	return nothing{}, err
}
