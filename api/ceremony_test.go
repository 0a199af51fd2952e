package api

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

const rootAttempt = "/v1/sys/generate-root/attempt"

func wantReply(t *testing.T, w *httptest.ResponseRecorder, status int, text string) {
	t.Helper()
	if w.Code != status || !says(t, w.Body.String(), text) {
		t.Errorf("got %d %s, want %d with %q", w.Code, w.Body, status, text)
	}
}

// decoded returns the content of a successful response, with or without an envelope.
func decoded[T any](t *testing.T, w *httptest.ResponseRecorder) (out T) {
	t.Helper()
	if err := json.Unmarshal([]byte(content(t, w.Body.Bytes())), &out); err != nil || w.Code != 200 {
		t.Fatalf("%d %s (%v)", w.Code, w.Body, err)
	}
	return out
}

func TestOnlyTheNodeItselfNeedsNoToken(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct {
		listen, remote string
		want           int
	}{
		{"", loopback, 200}, {"", "127.9.9.9:1", 200}, {"", "[::1]:1", 200}, {"", "[::ffff:127.0.0.1]:1", 200},
		{"", elsewhere, 403}, {"", "[2001:db8::1]:1", 403}, {"", "", 403}, {"0.0.0.0", elsewhere, 403}, {"::", elsewhere, 403},
		{"192.0.2.7", elsewhere, 200}, {"::ffff:192.0.2.7", elsewhere, 200}, {"192.0.2.8", elsewhere, 403},
	} {
		ip, _ := netip.ParseAddr(c.listen)
		s.Config.Listener = netip.AddrPortFrom(ip, 8200)
		if w := from(s, c.remote, "GET", rootAttempt, ""); w.Code != c.want {
			t.Errorf("%+v: %d %s", c, w.Code, w.Body)
		}
	}
	for _, header := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP", "Via", "Origin", "Sec-Fetch-Site"} {
		t.Run(header, func(t *testing.T) {
			for _, remote := range []string{loopback, "192.0.2.8:1", elsewhere} {
				wantReply(t, from(s, remote, "PUT", rootAttempt, "", header, "127.0.0.1"), 403, "invalid_token | needs a valid token with sudo")
				wantReply(t, from(s, remote, "PUT", rootAttempt, "", header, ""), 403, "invalid_token")
				wantReply(t, from(s, remote, "GET", rootAttempt, "", header, "127.0.0.1", wire.HeaderToken, rootToken), 200, `"started":false`)
			}
		})
	}
}

func TestUnauthenticatedAccessOpensOnlyVaultsPaths(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for setting, open := range map[string][]string{
		"":                    nil,
		"generate-root":       {"generate-root"},
		"rekey":               {"rekey", "rekey-recovery-key"},
		"generate-root rekey": {"generate-root", "rekey", "rekey-recovery-key"},
	} {
		s.Config.OpenCeremonies = strings.Fields(setting)
		for _, r := range ceremonyTable() {
			for method := range strings.FieldsSeq(r.Methods) {
				w := from(s, elsewhere, method, concrete(r.Path), "{", "Via", "1.1 proxy")
				if (w.Code != 403) != slices.Contains(open, strings.Split(r.Path, "/")[1]) {
					t.Errorf("with %q, %s %s: %d %s", setting, method, r.Path, w.Code, w.Body)
				}
			}
		}
	}
}

// At the node, a token without sudo neither blocks its bearer nor gives any right.
func TestATokenWithoutSudoIsIgnoredAtTheNode(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	create := func(body string) string {
		return decoded[wire.Auth](t, do(s, "POST", "/v1/auth/token/create", rootToken, body)).ClientToken.Reveal()
	}
	revoked := create(`{}`)
	wantReply(t, do(s, "POST", "/v1/auth/token/revoke-self", revoked, ""), 204, "")
	for _, tok := range []string{"", "wrong", revoked, create(`{"policies":"default"}`), create(`{"policies":"default","num_uses":1}`)} {
		wantReply(t, do(s, "PUT", rootAttempt, tok, ""), 200, `"started_by":"a caller without a token`)
		wantReply(t, do(s, "DELETE", rootAttempt, tok, ""), 204, "")
		wantReply(t, do(s, "PUT", rootAttempt, rootToken, ""), 200, `"started_by":"the token`)
		wantReply(t, do(s, "DELETE", rootAttempt, tok, ""), 403, "permission_denied | one of the current shares")
		wantReply(t, do(s, "DELETE", rootAttempt, rootToken, ""), 204, "")
		wantReply(t, do(s, "GET", "/v1/sys/rotate/root/result", tok, ""), 403, "")
	}
}

func TestAliasesShareOneCeremony(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	root := decoded[wire.GenerateRootStatus](t, do(s, "PUT", rootAttempt, "", "")).Nonce
	rekey := decoded[wire.RekeyStatus](t, do(s, "PUT", "/v1/sys/rekey/init", "", `{"secret_shares":1,"secret_threshold":1}`)).Nonce
	for _, c := range []struct {
		path, nonce string
		envelope    bool
	}{
		{"generate-root-token/attempt", root, true}, {"generate-root/attempt", root, false},
		{"rotate/root/init", rekey, true}, {"rotate/recovery/init", rekey, true}, {"rekey/init", rekey, false}, {"rekey-recovery-key/init", rekey, false},
	} {
		w := do(s, "GET", "/v1/sys/"+c.path, "", "")
		if decoded[wire.CeremonyStatus](t, w).Nonce != c.nonce || strings.Contains(w.Body.String(), `"data":`) != c.envelope {
			t.Errorf("%s: %s", c.path, w.Body)
		}
	}
	wantReply(t, do(s, "PUT", "/v1/sys/rekey/update", "", fmt.Sprintf(`{"nonce":%q}`, root)), 400, "ceremony_nonce")
}

// A replayed response would show the one-time password again.
func TestCeremoniesIgnoreIdempotencyKeys(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	headers := []string{wire.HeaderToken, rootToken, wire.HeaderIdempotencyKey, "once"}
	wantReply(t, from(s, loopback, "PUT", rootAttempt, "", headers...), 200, "")
	wantReply(t, from(s, loopback, "PUT", rootAttempt, "", headers...), 400, "ceremony_running")
	wantReply(t, from(s, loopback, "DELETE", rootAttempt, "", headers...), 204, "")
}

// content returns a response's data or auth block, or the whole response if it has no envelope.
func content(t *testing.T, response []byte) string {
	t.Helper()
	var envelope map[string]json.RawMessage
	if err := json.Unmarshal(response, &envelope); err != nil {
		t.Fatal(err)
	}
	for _, field := range []string{"data", "auth"} {
		if part := string(envelope[field]); strings.HasPrefix(part, "{") {
			return part
		}
	}
	return string(response)
}
