package api

import (
	"crypto/tls"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/sysapi"
)

func TestRequestsThatWereRelayedAreNotAtTheNode(t *testing.T) {
	t.Parallel()
	const plain = "no TLS"
	for _, c := range []struct {
		listen, host, serverName string
		want                     bool
	}{
		{"127.0.0.1:8200", "127.0.0.1:8200", plain, true},
		{"127.0.0.1:8200", "LocalHost:18200", plain, true},
		{"127.0.0.1:8200", "0.0.0.0:8200", plain, true},
		{"[::1]:8200", "[::1]:8200", plain, true},
		{"127.0.0.1:8200", "kms.example", plain, false},
		{"127.0.0.1:8200", "kms.example:8200", plain, false},
		{"127.0.0.1:8200", "192.0.2.7:8200", plain, false},
		{"127.0.0.1:8200", "", plain, false},
		{"192.0.2.7:8200", "192.0.2.7:8200", "", true},
		{"192.0.2.7:8200", "192.0.2.7", "", false},
		{"0.0.0.0:8200", "kms.example:8200", "kms.example", true},
		{"0.0.0.0:8200", "node1:8200", "kms.example", true},
		{"0.0.0.0:443", "kms.example", "kms.example", true},
		{"0.0.0.0:8200", "kms.example", "kms.example", false},
		{"0.0.0.0:8200", "kms.example:8200", "", false},
	} {
		s := &Server{Config: Config{Listener: netip.MustParseAddrPort(c.listen)}}
		r := httptest.NewRequest("GET", rootAttempt, nil)
		r.RemoteAddr, r.Host = loopback, c.host
		if c.serverName != plain {
			r.TLS = &tls.ConnectionState{ServerName: c.serverName}
		}
		if got := s.AtNode(r); got != c.want {
			t.Errorf("%+v: at the node: %t", c, got)
		}
		if r.ProtoMinor = 0; s.AtNode(r) {
			t.Errorf("%+v: HTTP/1.0 counts as at the node", c)
		}
	}
}

func TestLocalCeremoniesCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.Config.NoLocalCeremonies = true
	for _, r := range ceremonyTable() {
		for method := range strings.FieldsSeq(r.Methods) {
			if r.Auth == sysapi.ByShares {
				wantReply(t, do(s, method, concrete(r.Path), "", ""), 403, "unauthenticated_local_ceremonies")
			}
		}
	}
	wantReply(t, do(s, "PUT", rootAttempt, createdToken(t, s, `{"policies":"default"}`), ""), 403, "permission_denied")
	wantReply(t, do(s, "PUT", rootAttempt, rootToken, ""), 200, `"started_by":"the token`)
	s.Config.OpenCeremonies = []string{"generate-root"}
	wantReply(t, do(s, "GET", rootAttempt, "", ""), 200, "")
}
