package oauth_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device/devicetest"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/oauth"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/keystate"
)

const (
	redirectURI  = "https://app.example/callback"
	codeVerifier = "a-code-verifier-with-at-least-43-characters"
)

// provider is a node with the issuer acme, whose key is in a device, and the public client app.
type provider struct {
	*kmstest.Node
	hsm      *devicetest.HSM
	lastCall *node.Call // the latest request to the token endpoint
}

func newProvider(t *testing.T) *provider {
	n, hsm := kmstest.NewNodeWithDevice(t)
	hsm.Generate("signet-1", keystate.ECDSAP256)
	_, err := n.JWT.WriteIssuer(t.Context(), n.RootCall("jwt/issuers/acme"), "acme", wire.IssuerRequest{
		Issuer:                wire.StringOf("https://acme.example"),
		AuthorizationEndpoint: wire.StringOf("https://acme.example/login"),
		Import:                &wire.IssuerImport{Device: wire.StringOf("hsm"), DeviceKey: wire.StringOf("signet-1")},
	})
	n.Succeeds(err)

	definition := []byte(`{"audience":["api"],"scopes":["openid","read"],"ttl":3600,"max_ttl":3600}`)
	c := n.RootCall("jwt/issuers/acme/profiles/access")
	_, err = n.JWT.WriteProfile(t.Context(), c, "acme", "access", definition)
	n.Succeeds(err)

	n.Application("app", wire.ApplicationRequest{})
	c = n.RootCall("jwt/issuers/acme/clients/app")
	_, err = n.OAuth.WriteClient(t.Context(), c, "acme", "app", wire.OAuthClient{
		GrantTypes:   []string{grant.AuthorizationCode, grant.RefreshToken},
		Profiles:     []string{"access"},
		RedirectURIs: []string{redirectURI},
		AuthMethod:   "none",
		DPoPBound:    wire.BoolOf(false),
	})
	n.Succeeds(err)

	return &provider{Node: n, hsm: hsm}
}

func (p *provider) login(req wire.ConsentRequest) (wire.ConsentData, error) {
	req.ClientID = "app"
	req.Subject = "ann"
	req.Scope = "openid read"
	return p.OAuth.Consent(p.T.Context(), p.RootCall("jwt/grant/acme/access"), "acme", "access", req)
}

// newCode logs the user in, and returns the request that exchanges the code.
func (p *provider) newCode() *oauth.TokenRequest {
	challenge := sha256.Sum256([]byte(codeVerifier))
	out, err := p.login(wire.ConsentRequest{
		RedirectURI:   redirectURI,
		CodeChallenge: base64.RawURLEncoding.EncodeToString(challenge[:]),
	})
	p.Succeeds(err)

	return &oauth.TokenRequest{
		GrantType:    grant.AuthorizationCode,
		Code:         out.Code.Reveal(),
		RedirectURI:  redirectURI,
		CodeVerifier: codeVerifier,
	}
}

func refreshOf(tokens wire.TokenResponse) *oauth.TokenRequest {
	return &oauth.TokenRequest{GrantType: grant.RefreshToken, RefreshToken: tokens.RefreshToken.Reveal()}
}

func (p *provider) exchange(ctx context.Context, req *oauth.TokenRequest) (wire.TokenResponse, error) {
	p.lastCall = p.Begin("POST", "jwt/token/acme", "127.0.0.1")
	p.Succeeds(p.AppRole.IdentifyClient(p.lastCall, "acme", "app", "", approle.UseToken))
	return p.OAuth.Token(ctx, p.lastCall, "acme", req)
}

func (p *provider) mustExchange(req *oauth.TokenRequest) wire.TokenResponse {
	p.T.Helper()
	out, err := p.exchange(p.T.Context(), req)
	p.Succeeds(err)
	return out
}

// wantFailure checks that the exchange fails, and that it is audited without any token appearing as issued.
func (p *provider) wantFailure(req *oauth.TokenRequest, want error) {
	p.T.Helper()
	if _, err := p.exchange(p.T.Context(), req); !errors.Is(err, want) {
		p.T.Fatalf("exchange: got %v, want %v", err, want)
	}

	records := p.RecordsOf(p.lastCall)
	if len(records) == 0 {
		p.T.Error("the failed exchange has no audit record")
	}
	for _, r := range records {
		if r.Output != "" {
			p.T.Errorf("the %s record names an issued token", r.Type)
		}
	}
}

func (p *provider) isActive(tokens wire.TokenResponse) bool {
	texts := []string{tokens.AccessToken.Reveal()}
	out, err := p.JWT.Verify(p.RootCall("jwt/verify/acme"), "acme", jwt.VerifyOptions{}, texts, false)
	p.Succeeds(err)
	return out[0].Active
}

func (p *provider) wantNoReuse(earlier wire.TokenResponse) {
	p.T.Helper()
	if !p.isActive(earlier) {
		p.T.Error("the user's access token was revoked")
	}
	if strings.Contains(string(p.AuditLog()), `"reuse"`) {
		p.T.Error("the audit log reports a reuse")
	}
}

// failFrom makes the device fail from its nth next signature on.
func (p *provider) failFrom(nth int32, fault devicetest.Fault) {
	var count atomic.Int32
	p.hsm.OnSign(func() {
		if count.Add(1) == nth {
			p.hsm.SetFault(fault)
		}
	})
}

func (p *provider) repair() {
	p.hsm.SetFault(devicetest.None)
	p.AwaitDevice()
}

func TestCodeSurvivesADeviceFailure(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		signature int32
		fault     devicetest.Fault
	}{
		"access token fails": {1, devicetest.Fail},
		"ID token fails":     {2, devicetest.Fail},
		"wrong signature":    {1, devicetest.Corrupt},
		"crash":              {2, devicetest.Crash},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProvider(t)
			earlier := p.mustExchange(p.newCode())
			code := p.newCode()

			p.failFrom(tc.signature, tc.fault)
			p.wantFailure(code, errs.DeviceUnavailable)
			p.wantFailure(code, errs.DeviceUnavailable)

			p.repair()
			before := p.hsm.Signatures()
			if p.mustExchange(code).IDToken.Reveal() == "" {
				t.Error("the response has no ID token")
			}
			if got := p.hsm.Signatures() - before; got != 2 {
				t.Errorf("the device made %d signatures, want 2", got)
			}
			p.wantNoReuse(earlier)
		})
	}
}

func TestRefreshSurvivesRepeatedDeviceFailures(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	first := p.mustExchange(p.newCode())

	tokens := first
	for outage := range 3 {
		p.hsm.SetFault(devicetest.Fail)
		p.wantFailure(refreshOf(tokens), errs.DeviceUnavailable)
		p.AdvanceTime(time.Duration(outage+1) * 2 * grant.RepeatWindow * time.Second)
		p.wantFailure(refreshOf(tokens), errs.DeviceUnavailable)

		p.repair()
		tokens = p.mustExchange(refreshOf(tokens))
	}

	p.wantNoReuse(first)
	if strings.Contains(string(p.AuditLog()), "shared_turns") {
		t.Error("a retry counted as a shared refresh token")
	}
}

func TestDeviceFailureOnATokenThatWasAlreadyExchanged(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	first := p.mustExchange(p.newCode())
	p.mustExchange(refreshOf(first))

	// After one lost response, the client can retry without a time limit.
	p.hsm.SetFault(devicetest.Fail)
	p.wantFailure(refreshOf(first), errs.OutcomeUnknown)
	p.AdvanceTime(10 * time.Minute)
	p.repair()
	second := p.mustExchange(refreshOf(first))

	// After two in a row, a late retry would be reuse, so the client is told not to retry.
	third := p.mustExchange(refreshOf(second))
	p.hsm.SetFault(devicetest.Fail)
	p.wantFailure(refreshOf(second), errs.InvalidGrant)

	p.repair()
	p.mustExchange(refreshOf(third))
	p.wantNoReuse(first)
}

func TestReuseIsDetectedWhileTheDeviceIsDown(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	code := p.newCode()
	tokens := p.mustExchange(code)

	p.hsm.SetFault(devicetest.Down)
	p.wantFailure(code, errs.InvalidGrant)
	if p.isActive(tokens) {
		t.Error("the access token is still active after its code was reused")
	}
}

// A grant has a limited number of logins, so failed ones could otherwise displace the user's real ones.
func TestFailedLoginStoresNothing(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	tokens := p.mustExchange(p.newCode())

	p.hsm.SetFault(devicetest.Fail)
	for range grant.MaxFamilies {
		if _, err := p.login(wire.ConsentRequest{}); !errors.Is(err, errs.DeviceUnavailable) {
			t.Fatalf("login: got %v, want device_unavailable", err)
		}
	}
	code := p.newCode() // a code needs no signature

	p.repair()
	p.mustExchange(code)
	p.mustExchange(refreshOf(tokens))
}

// lateContext has a deadline that is always two seconds away.
type lateContext struct{ context.Context }

func (lateContext) Deadline() (time.Time, bool) { return time.Now().Add(2 * time.Second), true }

func TestNoCommitAfterASlowSignature(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	code := p.newCode()

	if _, err := p.exchange(lateContext{t.Context()}, code); !errors.Is(err, errs.Busy) {
		t.Fatalf("exchange: got %v, want %v", err, errs.Busy)
	}
	p.mustExchange(code)
}

func TestGrantChangesWhileTheDeviceSigns(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	first := p.mustExchange(p.newCode())

	p.hsm.OnSign(sync.OnceFunc(func() {
		narrower := wire.GrantRequest{ClientID: "app", Subject: "ann", Scope: kmstest.Ptr("openid")}
		if _, err := p.OAuth.ReplaceGrant(t.Context(), p.RootCall("jwt/grant/acme"), "acme", narrower); err != nil {
			t.Errorf("replace the grant: %v", err)
		}
	}))
	second := p.mustExchange(refreshOf(first))
	claims := p.Introspect(p.RootCall("jwt/introspect/acme"), second.AccessToken.Reveal(), "")
	if !strings.Contains(claims, `"scope":"openid"`) {
		t.Errorf("claims = %s, want only the scope openid", claims)
	}

	p.hsm.OnSign(sync.OnceFunc(func() {
		user := []jwt.RevokeRequest{{Subject: "ann"}}
		if _, err := p.JWT.Revoke(t.Context(), p.RootCall("jwt/revoke/acme"), "acme", user, false); err != nil {
			t.Errorf("revoke the user: %v", err)
		}
	}))
	p.wantFailure(refreshOf(second), errs.InvalidGrant)
}
