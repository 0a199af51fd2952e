//go:build slow

package jwtstatus

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

const (
	issued  = wire.JWTOriginIssued
	never   = wire.JWTOriginNeverIssued
	unknown = wire.JWTOriginUnknown
)

// Whatever the path, the algorithm and the node, and in every form that verifies, an issued token is
// called issued, also after a rotation and after all nodes were restarted.
func TestEveryIssuedTokenIsFound(t *testing.T) {
	c, first := newCluster(t, 3, apitest.Durability("os"))
	tokens := map[string]string{} // token → its issuer
	curves := map[string]elliptic.Curve{"ES256": elliptic.P256(), "ES384": elliptic.P384(), "ES512": elliptic.P521()}
	for i, alg := range []string{"ES256", "ES384", "ES512", "RS256", "PS256", "EdDSA", "HS256", "ML-DSA-44"} {
		name := strings.ToLower(alg)
		newIssuer(first, name, alg)
		token := issue(t, c.Nodes[i%3], name, "access")
		if tokens[token] = name; curves[alg] != nil {
			tokens[twin(t, token, curves[alg])] = name
		}
	}

	outside, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	first.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	first.Must("jwt/issuers/acme/profiles/own", object{"audience": []string{"api"}, "encrypt": object{"transit_key": "box", "alg": "dir", "enc": "A256GCM"}})
	first.Must("jwt/issuers/acme/profiles/outside", encryptingTo(outside))
	first.Must("jwt/issuers/acme/profiles/hidden", object{"audience": []string{"api"}, "format": "opaque"})
	first.Must("identity/applications/shop", nil)
	first.Must("jwt/issuers/acme/clients/shop", object{
		"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"}, "redirect_uris": []string{"https://shop.example/cb"},
		"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	})
	first.Policy("billing", `path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	first.Must("identity/applications/billing", object{"policies": []string{"billing"}})
	first.Must("auth/approle/role/billing", object{"application": "billing"})
	first.Must("jwt/issuers/acme/clients/billing", object{"grant_types": []string{"client_credentials"}, "profiles": []string{"access"}, "token_endpoint_auth_method": "client_secret_post"})
	secret := first.Must("auth/approle/role/billing/secret-id", nil).Text("data", "secret_id")
	c.Settle()

	for _, n := range c.Nodes {
		add := func(token string) { tokens[token] = "acme" }
		open := func(token string) {
			add(token)
			add(twin(t, decrypt(t, token, outside), elliptic.P256()))
		}
		batch := func(profile string, size int) string {
			r := n.Must("jwt/sign/acme/"+profile, object{"batch_input": slices.Repeat([]object{{"sub": "ann"}}, size)})
			return r.At("data", "batch_results").([]any)[size-1].(object)["token"].(string)
		}
		endpoint := func(form url.Values) apitest.Reply {
			r := n.DoRetrying("POST", "/issuers/acme/token", "", form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
			if r.Status != 200 {
				t.Fatal(r)
			}
			add(r.Text("access_token"))
			return r
		}
		add(batch("access", 2*audit.ChunkItems+1))
		add(issue(t, n, "acme", "own"))
		add(issue(t, n, "acme", "hidden"))
		open(issue(t, n, "acme", "outside"))
		open(batch("outside", 2))
		add(n.Must("jwt/grant/acme/access", object{"client_id": "shop", "sub": "bob"}).Text("data", "token"))
		code := n.Must("jwt/grant/acme/access", object{ // the PKCE pair of RFC 7636, appendix B
			"client_id": "shop", "sub": "eve", "redirect_uri": "https://shop.example/cb", "code_challenge": "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM",
		}).Text("data", "code")
		r := endpoint(url.Values{
			"grant_type": {"authorization_code"}, "client_id": {"shop"}, "code": {code}, "redirect_uri": {"https://shop.example/cb"},
			"code_verifier": {"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"},
		})
		for range 2 { // the second is a repeat
			endpoint(url.Values{"grant_type": {"refresh_token"}, "client_id": {"shop"}, "refresh_token": {r.Text("refresh_token")}})
		}
		endpoint(url.Values{"grant_type": {"client_credentials"}, "client_id": {"billing"}, "client_secret": {secret}})
	}
	latest := rotate(t, c, first)
	tokens[latest] = "acme"
	checkpoint(t, first)
	for _, n := range c.Nodes {
		n.Stop()
		restart(c, n)
	}
	at := 0
	for token, issuer := range tokens {
		at++
		if s := want(t, c.Nodes[at%3], issuer, token, issued); history(s) != "issued" || s.Events[0].DisplayName == "" || s.JTI == "" {
			t.Errorf("%+v", s)
		}
	}
	want(t, c.Nodes[1], "acme", forge(t, first, "acme", latest, nil), never, wire.JWTDoubtReadBack)
}

func TestAForgedTokenGivesTheLeakAway(t *testing.T) {
	_, n := newCluster(t, 1)
	genuine := issue(t, n, "acme", "access")
	for name, changes := range map[string]object{
		"the same bytes": nil, "the same jti": {"sub": "root"}, "another jti": {"jti": "x"}, "no jti": {"jti": nil}, "a long jti": {"jti": strings.Repeat("é", 9000)},
		"no iat": {"iat": nil}, "before the key": {"iat": 1}, "in the future": {"iat": 1 << 52, "exp": 1 << 53}, "no exp": {"exp": nil}, "another iss": {"iss": "x"},
	} {
		t.Log(name)
		want(t, n, "acme", forge(t, n, "acme", genuine, changes), never)
	}
	for _, alg := range []string{"RS256", "EdDSA", "HS256"} {
		name := strings.ToLower(alg)
		newIssuer(n, name, alg)
		want(t, n, name, forge(t, n, name, issue(t, n, name, "access"), object{"sub": "root"}), never)
	}

	// A verification leaves the forged token's hash in the log, which must not count as its issuance.
	forged := forge(t, n, "acme", genuine, object{"sub": "admin"})
	n.Must("jwt/verify/acme", object{"token": forged})
	n.Must("jwt/verify/acme", object{"batch_input": []object{{"token": forged}}})
	s := want(t, n, "acme", forged, never)
	if s.State != wire.JWTStateActive || history(s) != "(issued) verified verified" {
		t.Errorf("%+v", s)
	}
	records, err := n.Audit()
	must(t, err)
	if !slices.ContainsFunc(records, func(r audit.Parsed) bool {
		return r.Operation == "jwt/never-issued" && r.KID == s.KID && r.JTI == s.JTI && r.Input != ""
	}) {
		t.Error("the leak has no record")
	}

	// Anybody can encrypt to a public key. The inner token decides.
	n.Must("transit/keys/box", object{"type": "rsa-2048"})
	n.Must("jwt/issuers/acme/profiles/own", object{"audience": []string{"api"}, "encrypt": object{"transit_key": "box", "alg": "RSA-OAEP-256", "enc": "A256GCM"}})
	want(t, n, "acme", encryptLike(t, n, issue(t, n, "acme", "own"), forged), never)
	want(t, n, "acme", encryptLike(t, n, issue(t, n, "acme", "own"), genuine), issued)

	// The id of a finished search does not yield its answer for another token.
	id := want(t, n, "acme", genuine, issued).ID
	if s := statusOf(t, n, "acme", wire.JWTStatusRequest{Token: wire.SecretOf(forged), ID: id}); s.Origin != never {
		t.Errorf("%+v", s)
	}

	n.Must("jwt/compromise/acme", object{"kid": s.KID})
	if s := want(t, n, "acme", forged, never); s.Reason != wire.ReasonKeyCompromised {
		t.Errorf("%+v", s)
	}
}

func TestStatesAndHistory(t *testing.T) {
	c, n := newCluster(t, 1, apitest.Durability("os"))
	check := func(token, state, events string) {
		t.Helper()
		if s := want(t, n, "acme", token, issued); s.State != state || history(s) != events {
			t.Errorf("want %s, %s, got %+v", state, events, s)
		}
	}
	once := issue(t, n, "acme", "access")
	check(once, "active", "issued")
	if r := n.Must("jwt/verify/acme", object{"token": once, "single_use": true}); r.At("data", "active") != true {
		t.Errorf("the status has used the token up: %s", r)
	}
	check(once, "used", "issued used verified")

	token := issue(t, n, "acme", "access")
	n.Must("jwt/verify/acme", object{"token": token, "audience": "other"})
	n.Must("jwt/revoke/acme", object{"token": token})
	n.Must("jwt/verify/acme", object{"batch_input": []object{{"token": once}, {"token": token}}})
	check(token, "revoked", "issued refused:wrong_audience revoked refused:revoked")
	s := statusOf(t, n, "acme", wire.JWTStatusRequest{JTI: claimsOf(t, token)["jti"].(string)})
	if s.Origin != issued || s.State != "revoked" || len(s.Events) != 4 || len(s.Doubts) != 1 || s.Doubts[0].Kind != wire.JWTDoubtBareJTI {
		t.Errorf("%+v", s)
	}
	_, err := n.Client(n.Root()).Sys().AuditReceipt(t.Context(), s.Events[0].Node, s.Events[0].Seq)
	must(t, err)

	short := n.Must("jwt/sign/acme/access", object{"sub": "ann", "ttl": 1}).Text("data", "token")
	c.Eventually("it expires", func() bool { return float64(time.Now().Unix()) > claimsOf(t, short)["exp"].(float64) })
	check(short, "expired", "issued")

	busy := issue(t, n, "acme", "access")
	n.Must("jwt/verify/acme", object{"batch_input": slices.Repeat([]object{{"token": busy}}, 130)})
	if s := want(t, n, "acme", busy, issued); len(s.Events) != 26 || s.Omitted != 105 {
		t.Errorf("%d events, %d omitted", len(s.Events), s.Omitted)
	}

	// An issued token that was altered so that Signet refuses it is no sign of a leak.
	for altered, reason := range map[string]wire.JWTReason{
		busy + "==": wire.ReasonMalformed, busy[:len(busy)-1] + string(busy[len(busy)-1]+1): wire.ReasonMalformed, busy + "\n": wire.ReasonMalformed,
		busy[:strings.LastIndexByte(busy, '.')] + token[strings.LastIndexByte(token, '.'):]: wire.ReasonBadSignature, busy[:len(busy)-2]: wire.ReasonBadSignature,
	} {
		if s := want(t, n, "acme", altered, unknown, wire.JWTDoubtSignature); s.State != "invalid" || s.Reason != reason || s.JTI != "" {
			t.Errorf("want %s, got %+v", reason, s)
		}
	}
}

func TestRefusals(t *testing.T) {
	_, n := newCluster(t, 1, apitest.Durability("os"))
	token := issue(t, n, "acme", "access")
	for text, body := range map[string]object{
		"exactly one": {}, "exactly one of": {"token": token, "jti": "x"}, "looks like a token": {"jti": token}, "at most 1024": {"jti": strings.Repeat("?", 1025)},
		"id is longer": {"token": token, "id": strings.Repeat("x", 65)}, "refresh token": {"token": "sgr." + strings.Repeat("A", 80)},
	} {
		if r := n.Post("jwt/status/acme", n.Root(), body); r.Status != 400 || !strings.Contains(string(r.Body), text) || strings.Contains(string(r.Body), token) {
			t.Errorf("want %q, got %s", text, r)
		}
	}
	for status, caller := range map[int]string{403: n.Allow("plain", "jwt/status/acme", "update"), 200: n.Allow("auditor", "jwt/status/acme", "update", "sudo")} {
		if r := n.Post("jwt/status/acme", caller, object{"token": token}); r.Status != status {
			t.Errorf("want %d, got %s", status, r)
		}
	}
	if r := n.Post("jwt/status/nobody", n.Root(), object{"token": token}); r.Text("code") != "issuer_not_found" {
		t.Error(r)
	}
}

func TestCommand(t *testing.T) {
	_, n := newCluster(t, 1, apitest.Durability("os"))
	genuine := issue(t, n, "acme", "access")
	for _, c := range []struct {
		stdin, args string
		code        int
		texts       []string
	}{
		{genuine + "\n", "-", 0, []string{"issued here", "active", "jwt/sign", "signet audit prove --node n1 --seq "}},
		{forge(t, n, "acme", genuine, nil), "", 6, []string{"NEVER ISSUED HERE", "signet issuer compromise acme", "another token"}},
		{"a.b.c", "", 4, []string{"malformed"}},
		{"", "--jti x", 5, []string{"unknown", "only the token itself"}},
		{"", "--jti x -", 2, []string{"not both"}},
		{"", "--jti=", 2, []string{"is empty"}},
		{n.Root(), "", 2, []string{"Signet's own API"}},
	} {
		cmd := command(t, n, append([]string{"jwt", "status", "acme"}, strings.Fields(c.args)...)...)
		cmd.Stdin = strings.NewReader(c.stdin)
		out, _ := cmd.CombinedOutput() // the exit code is checked
		t.Logf("%s", out)
		if cmd.ProcessState.ExitCode() != c.code || slices.ContainsFunc(c.texts, func(text string) bool { return !strings.Contains(string(out), text) }) {
			t.Errorf("want %d and %q, got %d", c.code, c.texts, cmd.ProcessState.ExitCode())
		}
	}
}
