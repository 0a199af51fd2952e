package api

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
)

func listedProxies() Networks {
	return Networks{netip.MustParsePrefix("10.0.0.0/24"), netip.MustParsePrefix("fe80::/64")}
}

func TestListedProxyIsNeverAtTheNode(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	wantReply(t, do(s, "GET", rootAttempt, "", ""), 200, "")

	r := httptest.NewRequestWithContext(WithConnection(t.Context(), &Connection{Proxied: true}), "GET", rootAttempt, nil)
	if r.RemoteAddr, r.Host = loopback, "127.0.0.1:8200"; s.AtNode(r) {
		t.Error("a PROXY header that names loopback counts as at the node")
	}

	s.Config.Proxies.Authorized = Networks{netip.MustParsePrefix("127.0.0.0/8")}
	wantReply(t, do(s, "GET", rootAttempt, "", ""), 403, "invalid_token | doesn't count as local")
	wantReply(t, do(s, "GET", rootAttempt, rootToken, ""), 200, "")
}

func TestRefusedForwardingReachesNoRoute(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.Config.Console, s.Config.Proxies = http.NotFoundHandler(), Proxies{Authorized: listedProxies(), RejectNotPresent: true}
	for _, path := range []string{"/v1/sys/mounts", "/v1/sys/health", "/ui/", "/issuers/acme/token"} {
		wantReply(t, do(s, "GET", path, rootToken, ""), 400, "x_forwarded_for_reject_not_present")
	}
}
