package api_test

import (
	"crypto/tls"
	"fmt"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/api/internal/sysapi"
	"github.com/signet-kms/signet/client/wire"
)

const rootAttempt = "/v1/sys/generate-root/attempt"

func TestOnlyTheNodeItselfNeedsNoToken(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, c := range []struct {
		listen, remote string
		want           int
	}{
		{"", resttest.LoopbackAddr, 200},
		{"", "127.9.9.9:1", 200},
		{"", "[::1]:1", 200},
		{"", "[::ffff:127.0.0.1]:1", 200},
		{"", resttest.RemoteAddr, 403},
		{"", "[2001:db8::1]:1", 403},
		{"", "", 403},
		{"0.0.0.0", resttest.RemoteAddr, 403},
		{"::", resttest.RemoteAddr, 403},
		{"192.0.2.7", resttest.RemoteAddr, 200},
		{"::ffff:192.0.2.7", resttest.RemoteAddr, 200},
		{"192.0.2.8", resttest.RemoteAddr, 403},
	} {
		ip, _ := netip.ParseAddr(c.listen)
		root.Server.Config.Listener = netip.AddrPortFrom(ip, 8200)
		root.Anonymous().From(c.remote).Get(rootAttempt).WantStatus(c.want)
	}

	for _, header := range []string{
		"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP", "Via", "Origin",
		"Sec-Fetch-Site",
	} {
		t.Run(header, func(t *testing.T) {
			root := root.For(t)
			for _, remote := range []string{resttest.LoopbackAddr, "192.0.2.8:1", resttest.RemoteAddr} {
				root.Anonymous().From(remote).WithHeaders(header, "127.0.0.1").Put(rootAttempt, nil).
					WantError(403, wire.InvalidToken, "").
					WantMessage("needs a valid token with sudo")
				root.Anonymous().From(remote).WithHeaders(header, "").Put(rootAttempt, nil).
					WantError(403, wire.InvalidToken, "")
				root.From(remote).WithHeaders(header, "127.0.0.1").Get(rootAttempt).
					WantStatus(200).
					WantBodyContains(`"started":false`)
			}
		})
	}
}

func TestUnauthenticatedAccessOpensOnlyVaultsPaths(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for setting, open := range map[string][]string{
		"":                    nil,
		"generate-root":       {"generate-root"},
		"rekey":               {"rekey", "rekey-recovery-key"},
		"generate-root rekey": {"generate-root", "rekey", "rekey-recovery-key"},
	} {
		root.Server.Config.OpenCeremonies = strings.Fields(setting)
		for _, r := range resttest.CeremonyRoutes() {
			for method := range strings.FieldsSeq(r.Methods) {
				resp := root.Anonymous().From(resttest.RemoteAddr).WithHeaders("Via", "1.1 proxy").
					Do(method, resttest.SamplePath(r.Path), "{")
				isOpen := slices.Contains(open, strings.Split(r.Path, "/")[1])
				resp.WantEqual("access with the setting "+strconv.Quote(setting), resp.Code != 403, isOpen)
			}
		}
	}
}

// At the node, a token without sudo neither blocks its bearer nor gives any right.
func TestATokenWithoutSudoIsIgnoredAtTheNode(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	revoked := root.CreateToken(`{}`)
	root.As(revoked).Post("auth/token/revoke-self", nil).WantStatus(204)

	for _, tok := range []string{
		"",
		"wrong",
		revoked,
		root.CreateToken(`{"policies":"default"}`),
		root.CreateToken(`{"policies":"default","num_uses":1}`),
	} {
		root.As(tok).Put(rootAttempt, nil).WantStatus(200).WantBodyContains(`"started_by":"a caller without a token`)
		root.As(tok).Delete(rootAttempt).WantStatus(204)
		root.Put(rootAttempt, nil).WantStatus(200).WantBodyContains(`"started_by":"the token`)
		root.As(tok).Delete(rootAttempt).
			WantError(403, wire.PermissionDenied, "").
			WantMessage("one of the current shares")
		root.Delete(rootAttempt).WantStatus(204)
		root.As(tok).Get("sys/rotate/root/result").WantStatus(403)
	}
}

func TestAliasesShareOneCeremony(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	rootNonce := resttest.Decode[wire.GenerateRootStatus](root.Anonymous().Put(rootAttempt, nil)).Nonce
	rekey := resttest.Decode[wire.RekeyStatus](root.Anonymous().
		Put("sys/rekey/init", `{"secret_shares":1,"secret_threshold":1}`)).Nonce

	for _, c := range []struct {
		path, nonce string
		envelope    bool
	}{
		{"generate-root-token/attempt", rootNonce, true}, {"generate-root/attempt", rootNonce, false},
		{"rotate/root/init", rekey, true},
		{"rotate/recovery/init", rekey, true},
		{"rekey/init", rekey, false},
		{"rekey-recovery-key/init", rekey, false},
	} {
		resp := root.Anonymous().Get("sys/" + c.path)
		resttest.WantEqual(t, c.path+": the nonce", resttest.Decode[wire.CeremonyStatus](resp).Nonce, c.nonce)
		resttest.WantEqual(t, c.path+": the presence of an envelope", strings.Contains(resp.Body.String(), `"data":`),
			c.envelope)
	}

	root.Anonymous().Put("sys/rekey/update", fmt.Sprintf(`{"nonce":%q}`, rootNonce)).
		WantError(400, wire.CeremonyNonce, "")
}

// A replayed response would show the one-time password again.
func TestCeremoniesIgnoreIdempotencyKeys(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	headers := []string{wire.HeaderToken, resttest.RootToken, wire.HeaderIdempotencyKey, "once"}
	root.Anonymous().WithHeaders(headers...).Put(rootAttempt, nil).WantStatus(200)
	root.Anonymous().WithHeaders(headers...).Put(rootAttempt, nil).WantError(400, wire.CeremonyRunning, "")
	root.Anonymous().WithHeaders(headers...).Delete(rootAttempt).WantStatus(204)
}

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
		server := &api.Server{Config: api.Config{Listener: netip.MustParseAddrPort(c.listen)}}
		r := httptest.NewRequest("GET", rootAttempt, nil)
		r.RemoteAddr, r.Host = resttest.LoopbackAddr, c.host
		if c.serverName != plain {
			r.TLS = &tls.ConnectionState{ServerName: c.serverName}
		}
		if got := server.AtNode(r); got != c.want {
			t.Errorf("%+v: at the node: %t", c, got)
		}
		r.ProtoMinor = 0
		if server.AtNode(r) {
			t.Errorf("%+v: HTTP/1.0 counts as at the node", c)
		}
	}
}

func TestLocalCeremoniesCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Server.Config.NoLocalCeremonies = true

	for _, r := range resttest.CeremonyRoutes() {
		for method := range strings.FieldsSeq(r.Methods) {
			if r.Auth == sysapi.ByShares {
				root.Anonymous().Do(method, resttest.SamplePath(r.Path), nil).
					WantError(403, wire.InvalidToken, "").
					WantMessage("unauthenticated_local_ceremonies")
			}
		}
	}

	root.As(root.CreateToken(`{"policies":"default"}`)).Put(rootAttempt, nil).WantError(403, wire.PermissionDenied, "")
	root.Put(rootAttempt, nil).WantStatus(200).WantBodyContains(`"started_by":"the token`)
	root.Server.Config.OpenCeremonies = []string{"generate-root"}
	root.Anonymous().Get(rootAttempt).WantStatus(200)
}

func TestListedProxyIsNeverAtTheNode(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Anonymous().Get(rootAttempt).WantStatus(200)

	r := httptest.NewRequestWithContext(api.WithConnection(t.Context(), &api.Connection{Proxied: true}), "GET",
		rootAttempt, nil)
	r.RemoteAddr, r.Host = resttest.LoopbackAddr, "127.0.0.1:8200"
	if root.Server.AtNode(r) {
		t.Error("a PROXY header that names loopback counts as at the node")
	}

	root.Server.Config.Proxies.Authorized = api.Networks{netip.MustParsePrefix("127.0.0.0/8")}
	root.Anonymous().Get(rootAttempt).WantError(403, wire.InvalidToken, "").WantMessage("doesn't count as local")
	root.Get(rootAttempt).WantStatus(200)
}
