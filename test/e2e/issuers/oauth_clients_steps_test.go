//go:build slow

package issuers_test

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// oauthLibStep is a column of TestOAuthClients' table. run returns the cell, or fails the test.
type oauthLibStep struct {
	name string
	run  func(*oauthLibRun) string
}

// oauthLibSteps returns the steps in order. Those up to the reuse share one login.
func oauthLibSteps() []oauthLibStep {
	return []oauthLibStep{
		{"authorization_code", (*oauthLibRun).login},
		{"refresh_token", (*oauthLibRun).refresh},
		{"RFC 9068", (*oauthLibRun).validate},
		{"introspection", (*oauthLibRun).introspect},
		{"reuse", (*oauthLibRun).reuse},
		{"client_credentials", (*oauthLibRun).credentials},
		{"revocation", (*oauthLibRun).revoke},
		{"wrong secret", (*oauthLibRun).wrongSecret},
	}
}

// oauthLibRun is one library acting as one client.
type oauthLibRun struct {
	t        *testing.T
	issuer   *oauthLibIssuer
	driver   oauthLibDriver
	lib      oauthLib
	settings oauthLibSettings

	user          string        // of the latest login
	first, latest oauthLibReply // that login's first and latest tokens

	version string   // of the library
	results []string // one for each finished step
}

func (r *oauthLibRun) runSteps() {
	configured := r.succeed(oauthLibRequest{Op: "configure", Settings: r.settings})
	r.version = configured.Version
	if want := r.lib.objections[r.settings.Document]; !slices.Equal(configured.Objections, want) {
		r.t.Fatalf("objections to the metadata: got %q, want %q", configured.Objections, want)
	}
	for _, step := range oauthLibSteps() {
		result := "-"
		if !slices.Contains(r.lib.lacks, step.name) {
			result = step.run(r)
		}
		r.results = append(r.results, result)
	}
}

// login uses a new user each time, because a login waits for the next second after a revocation.
func (r *oauthLibRun) login() string {
	r.user = "user:" + rand.Text()
	r.first = r.tokens(oauthLibRequest{Op: "login", User: r.user, Scope: oauthLibScope}, r.user, oauthLibScope)
	r.latest = r.first
	return "ok"
}

// refresh runs twice, so that the first refresh token is too old to be a repeat.
func (r *oauthLibRun) refresh() string {
	for range 2 {
		before := r.latest
		r.latest = r.tokens(oauthLibRequest{Op: "refresh", Token: before.RefreshToken}, r.user, oauthLibScope)
		if r.latest.RefreshToken == before.RefreshToken || r.latest.AccessToken == before.AccessToken {
			r.t.Fatal("a refresh returned the same token")
		}
	}
	return "ok"
}

// validate checks the access token as a resource server does, with the keys at jwks_uri.
func (r *oauthLibRun) validate() string {
	got := r.succeed(oauthLibRequest{Op: "validate", Token: r.latest.AccessToken, Audience: oauthLibAudience})
	if got.Subject != r.user || got.ClientID != r.settings.ID {
		r.t.Fatalf("validated claims: %+v", got)
	}
	return "ok"
}

func (r *oauthLibRun) introspect() string {
	req := oauthLibRequest{Op: "introspect", Token: r.latest.AccessToken}
	if r.public() {
		return r.refused(req, "invalid_client") // RFC 7662, section 2.1
	}
	if got := r.succeed(req); got.Active == nil || !*got.Active || got.Subject != r.user || got.ClientID != r.settings.ID || got.Scope != oauthLibScope {
		r.t.Fatalf("introspection of an access token: %+v", got)
	}
	req.Token = r.latest.RefreshToken
	if got := r.succeed(req); got.Active == nil || !*got.Active || got.Subject != r.user {
		r.t.Fatalf("introspection of a refresh token: %+v", got)
	}
	return "ok"
}

func (r *oauthLibRun) reuse() string {
	result := r.refused(oauthLibRequest{Op: "refresh", Token: r.first.RefreshToken}, "invalid_grant")
	r.wantLoggedOut()
	return result
}

func (r *oauthLibRun) credentials() string {
	req := oauthLibRequest{Op: "credentials", Scope: "orders:read"}
	if r.public() {
		return r.refused(req, "unauthorized_client") // RFC 6749, section 4.4
	}
	r.tokens(req, r.settings.ID, req.Scope)
	req.Scope = "orders:delete"
	r.refused(req, "invalid_scope")
	return "ok"
}

// revoke revokes an access token, which leaves the login alive, and then the refresh token.
func (r *oauthLibRun) revoke() string {
	r.login()
	r.succeed(oauthLibRequest{Op: "revoke", Token: r.first.AccessToken})
	r.wantRevoked(r.first.AccessToken)
	r.refresh()
	for range 2 { // revoking an invalid token succeeds too (RFC 7009, section 2.2)
		r.succeed(oauthLibRequest{Op: "revoke", Token: r.latest.RefreshToken})
	}
	r.wantLoggedOut()
	return "ok"
}

func (r *oauthLibRun) wrongSecret() string {
	if r.public() {
		return "-"
	}
	wrong := r.settings
	wrong.Secret = rand.Text()
	r.succeed(oauthLibRequest{Op: "configure", Settings: wrong})
	return r.refused(oauthLibRequest{Op: "credentials", Scope: "orders:read"}, "invalid_client")
}

func (r *oauthLibRun) public() bool { return r.settings.Secret == "" }

// do repeats an operation while the node is unavailable. A login then starts over.
func (r *oauthLibRun) do(req oauthLibRequest) oauthLibReply {
	req.Library = r.lib.name
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if reply := r.driver(req); reply.Error != "temporarily_unavailable" || !r.issuer.mayRetry(deadline) {
			return reply
		}
	}
}

func (r *oauthLibRun) succeed(req oauthLibRequest) oauthLibReply {
	r.t.Helper()
	reply := r.do(req)
	if reply.Failure != "" {
		r.t.Fatalf("%s: %s %s", req.Op, reply.Error, reply.Failure)
	}
	return reply
}

// refused checks that the library reports an OAuth error code, and returns the code.
func (r *oauthLibRun) refused(req oauthLibRequest, code string) string {
	r.t.Helper()
	reply := r.do(req)
	if reply.Failure == "" || reply.Error != code {
		r.t.Fatalf("%s: want %s, got %+v", req.Op, code, reply)
	}
	return reply.Error
}

// tokens runs a grant, checks its response, and verifies the access token at the node.
func (r *oauthLibRun) tokens(req oauthLibRequest, subject, scope string) oauthLibReply {
	r.t.Helper()
	got := r.succeed(req)
	if !strings.EqualFold(got.TokenType, "Bearer") || got.ExpiresIn <= 0 || got.Scope != scope || (got.RefreshToken == "") != (req.Op == "credentials") {
		r.t.Fatalf("%s: %+v", req.Op, got)
	}
	if got.RefreshToken != "" {
		r.issuer.n.TrackSecret("a refresh token", got.RefreshToken)
	}
	verdict := r.verify(got.AccessToken)
	claims, _ := verdict["claims"].(object)
	if verdict["active"] != true || claims["sub"] != subject || claims["client_id"] != r.settings.ID || claims["scope"] != scope {
		r.t.Fatalf("%s: the access token verifies as %v", req.Op, verdict)
	}
	return got
}

func (r *oauthLibRun) verify(token string) object {
	r.t.Helper()
	reply, err := r.issuer.post("jwt/verify/acme", r.issuer.n.Root(), object{"token": token, "audience": oauthLibAudience})
	apitest.NoError(r.t, err)
	data, _ := apitest.WantStatus(r.t, reply, 200).At("data").(object)
	return data
}

func (r *oauthLibRun) wantRevoked(token string) {
	r.t.Helper()
	if verdict := r.verify(token); verdict["reason"] != "revoked" {
		r.t.Fatalf("want a revoked access token, got %v", verdict)
	}
}

// wantLoggedOut checks that neither of the latest tokens works.
func (r *oauthLibRun) wantLoggedOut() {
	r.t.Helper()
	r.refused(oauthLibRequest{Op: "refresh", Token: r.latest.RefreshToken}, "invalid_grant")
	r.wantRevoked(r.latest.AccessToken)
}
