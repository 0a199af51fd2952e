package kms

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// Most of these tests change something after a verb returned and then call Confirm, as the verb
// does when the change comes while its audit record is being written.

func (n *node) succeeds(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// grant writes the policy p.
func (n *node) grant(text string) {
	n.t.Helper()
	n.succeeds(n.WritePolicy(n.t.Context(), n.rootCall("sys/policies/acl/p"), "p", text))
}

func (n *node) wantConfirm(c *Call, after string, want error) {
	n.t.Helper()
	if err := n.Confirm(c); !errors.Is(err, want) {
		n.t.Errorf("%s after %s: %v, want %v", c.Path, after, err, want)
	}
}

// basicCall authenticates with a new secret id of the application shop, which has the policy p.
func (n *node) basicCall(path string, role AppRoleChange) *Call {
	n.t.Helper()
	n.grant(`path "jwt/*" { capabilities = ["update"] }`)
	n.application("shop", ApplicationChange{Policies: []string{"p"}})
	role.Application = ptr("shop")
	id := n.role("shop", role)
	secret, _ := n.secretID("shop", SecretIDRequest{})
	c := n.begin("POST", path, "127.0.0.1")
	n.succeeds(n.AuthenticateApplication(c, id, secret))
	return c
}

func TestRulesOfOthersAreWithheldWithTheRightToReadThem(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant(`path "sys/*" { capabilities = ["update", "sudo"] }`)
	token, _ := n.token(TokenRequest{Policies: []string{"p"}, NoDefaultPolicy: true})
	check, other, own := n.call(token, "POST", "sys/policies/check"), n.call(token, "POST", "sys/capabilities"), n.call(token, "POST", "sys/capabilities")
	_, err := n.CheckPolicy(check, PolicyQuestion{Path: "x", Policies: []string{"default"}})
	n.succeeds(err)
	_, err = n.Capabilities(other, TokenRef{Token: TokenFrom(n.root)}, []string{"x"})
	n.succeeds(err)
	_, err = n.Capabilities(own, TokenRef{Token: TokenFrom(token)}, []string{"x"})
	n.succeeds(err)

	n.grant(`path "sys/*" { capabilities = ["update", "read"] }`)
	n.wantConfirm(check, "read replaced sudo", nil)
	n.wantConfirm(other, "read replaced sudo", nil)
	n.grant(`path "sys/*" { capabilities = ["update"] }`)
	n.wantConfirm(check, "losing both", ErrPermissionDenied)
	n.wantConfirm(other, "losing both", ErrPermissionDenied)
	n.wantConfirm(own, "losing both", nil)
}

func TestIntrospectionIsWithheldWithItsAudience(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	issued, err := n.jwt("acme", JWTRequest{Subject: ptr("u"), Audience: []string{"a"}})
	n.succeeds(err)
	c := n.basicCall("jwt/introspect/acme", AppRoleChange{})
	n.introspect(c, string(issued.Token), "")
	for audiences, want := range map[string]error{"a b": nil, "b": ErrBusy} {
		n.application("shop", ApplicationChange{Metadata: map[string]string{AudienceMetadata: audiences}})
		n.wantConfirm(c, "a limit to "+audiences, want)
	}
}

func TestADecryptedTokenIsWithheldWithItsProfile(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.key("aes", "aes256-gcm96")
	const encrypted = `{"encrypt":{"transit_key":"aes","alg":"dir","enc":"A256GCM"}}`
	n.issuer("acme", "", encrypted)
	c := n.rootCall("jwt/decrypt/acme")
	_, err := n.DecryptJWT(c, "acme", JWTDemand{}, n.mustNest("acme", "access"))
	n.succeeds(err)
	n.profile("acme", "access", `{}`)
	n.wantConfirm(c, "no profile names the key", ErrBusy)
	n.profile("acme", "other", encrypted)
	n.wantConfirm(c, "another profile names the key", nil)
}

func TestAWithdrawnPublicKeyIsNotExported(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ctx := t.Context()
	setState := func(to string) func(KeyRef) error {
		return func(ref KeyRef) error {
			_, err := n.SetKeyState(ctx, n.rootCall("transit/keys/"+ref.Name+"/state"), ref, StateRequest{Version: 1, State: to})
			return err
		}
	}
	for name, way := range map[string]struct {
		change func(KeyRef) error
		want   error
	}{
		"retired":     {setState("retired"), nil},
		"suspended":   {setState("suspended"), ErrBusy},
		"compromised": {setState("compromised"), ErrBusy},
		"deleted":     {func(ref KeyRef) error { return n.delete(ref, nil) }, ErrBusy},
		"minimum": {func(ref KeyRef) error {
			_, err := n.ConfigKey(ctx, n.rootCall("transit/keys/"+ref.Name+"/config"), ref, ConfigKeyRequest{MinDecryption: ptr(int64(2))})
			return err
		}, ErrBusy},
	} {
		ref := n.deletable(name)
		_, err := n.RotateKey(ctx, n.rootCall("transit/keys/"+name+"/rotate"), ref)
		n.succeeds(err)
		c := n.rootCall("transit/export/public-key/" + name)
		_, err = n.ExportPublicKey(c, ref, VersionRange{InUse: true})
		n.succeeds(firstError(err, way.change(ref)))
		n.wantConfirm(c, name, way.want)
	}
}

// A refusal describes the state too: which keys and versions exist, or an accessor.
func TestARefusalIsWithheldFromARevokedCaller(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, writes := range []bool{false, true} {
		token, info := n.token(TokenRequest{Policies: []string{"root"}})
		c, v := n.call(token, "POST", "transit/keys/web"), verb{operation: "test", need: policy.Update}
		refuse := func(*gate.Admission) error {
			n.succeeds(n.RevokeToken(t.Context(), n.rootCall("auth/token/revoke-accessor"), TokenRef{Accessor: info.Accessor}, false))
			return ErrVersionTooNew
		}
		var err error
		if writes {
			_, err = n.write(t.Context(), c, v, func(a *gate.Admission) (state.Command, error) { return nil, refuse(a) })
		} else {
			err = n.act(c, v, refuse)
		}
		if records := n.recordsOf(c); !errors.Is(err, ErrInvalidToken) || len(records) != 2 || records[1].Outcome != audit.OutcomeWithheld {
			t.Errorf("write %t: %v, with %d records", writes, err, len(records))
		}
	}
}

func TestAWriteWithoutATokenNeedsItsCredentials(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, way := range []struct {
		take func()
		want error
	}{
		{func() { n.grant("# nothing") }, ErrPermissionDenied},
		{func() { n.succeeds(n.DeleteAppRole(t.Context(), n.rootCall("auth/approle/role/shop"), "shop")) }, ErrInvalidCredentials},
		{func() { n.block("shop", true) }, ErrApplicationBlocked},
	} {
		c := n.basicCall("jwt/revocation/acme", AppRoleChange{})
		_, err := n.write(t.Context(), c, verb{operation: "test", need: policy.Update}, func(*gate.Admission) (state.Command, error) {
			way.take()
			return &state.PutPolicy{Policy: state.Policy{Name: "q", Text: "# q"}}, nil
		})
		if !errors.Is(err, way.want) || n.currentView().Policy("q") != nil {
			t.Errorf("%v, want %v and no write", err, way.want)
		}
	}
}

func TestRevokingAnotherClientsTokenKeepsNeedingItsRight(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	c := n.basicCall("jwt/revocation/acme", AppRoleChange{})
	n.succeeds(n.RevokeByClient(t.Context(), c, "acme", JWTForm{Token: n.mustIssue("acme", "u")}))
	n.grant(`path "jwt/revocation/acme" { capabilities = ["update"] }`)
	n.wantConfirm(c, "losing jwt/revoke", ErrWrongClient)
}

func TestTheLastUseOfASecretIDKeepsItsLimits(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	c := n.basicCall("jwt/introspect/acme", AppRoleChange{SecretUses: ptr(int64(1)), SecretTTL: ptr(time.Minute)})
	n.succeeds(n.act(c, verb{operation: "test", need: policy.Update}, func(*gate.Admission) error { return nil }))
	here, elsewhere := []string{"127.0.0.1/32"}, []string{"127.0.0.9/32"}
	for _, way := range []struct {
		secret, token []string
		want          error
	}{{elsewhere, here, ErrInvalidCredentials}, {here, elsewhere, ErrInvalidCredentials}, {here, here, nil}} {
		n.role("shop", AppRoleChange{SecretCIDRs: way.secret, TokenCIDRs: way.token})
		n.wantConfirm(c, fmt.Sprint("binding to ", way.secret, way.token), way.want)
	}
	n.pushTime(2 * time.Minute)
	n.wantConfirm(c, "its expiry", ErrInvalidCredentials)
}

func TestALoginFromAnAddressThatIsExcludedMeanwhile(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	id := n.role("shop", AppRoleChange{})
	secret, _ := n.secretID("shop", SecretIDRequest{})
	c := n.stranger("127.0.0.1")
	n.role("shop", AppRoleChange{SecretCIDRs: []string{"127.0.0.9/32"}})
	if _, _, err := n.LoginAppRole(t.Context(), c, id, secret); !errors.Is(err, ErrInvalidCredentials) {
		t.Errorf("the login: %v", err)
	}
}

func TestASingleUseNeedsThePoliciesThatAllowedIt(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	n.grant(`path "jwt/verify/acme" { capabilities = ["update"] }`)
	jwt := n.mustIssue("acme", "u")
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	c := n.call(token, "POST", "jwt/verify/acme")
	i, err := c.view.issuer("acme")
	n.succeeds(err)
	checked, err := i.signedBy(nil, jwt)
	n.succeeds(err)
	n.grant("# nothing")
	if _, err := n.spend(c, i, checked); !errors.Is(err, ErrBusy) || n.reason("acme", jwt) != "" {
		t.Errorf("the use: %v; the token is %q", err, n.reason("acme", jwt))
	}
}
