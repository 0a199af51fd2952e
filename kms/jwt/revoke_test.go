package jwt_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

func revoke(n *kmstest.Node, issuer string, items ...jwt.JWTRevocation) ([]jwt.RevokedJWT, error) {
	return n.JWT.RevokeJWT(n.T.Context(), n.RootCall("jwt/revoke/"+issuer), issuer, items, len(items) > 1)
}

func mustRevoke(n *kmstest.Node, issuer string, it jwt.JWTRevocation) jwt.RevokedJWT {
	n.T.Helper()
	out, err := revoke(n, issuer, it)
	if err != nil {
		n.T.Fatal(err)
	}
	return out[0]
}

func reason(n *kmstest.Node, issuer, token string) string {
	n.T.Helper()
	v := verdict(n, issuer, token, jwt.Demand{})
	if v.Active != (v.Reason == "") {
		n.T.Fatalf("%+v", v)
	}
	return v.Reason
}

// Whatever was issued until a revocation is refused after it, and what is issued
// right after it is accepted.
func TestWhatARevocationRefuses(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"max_ttl":3600}`)
	n.Issuer("other", "", `{}`)
	mine, yours, elsewhere := n.MustIssue("acme", "user:1"), n.MustIssue("acme", "user:2"), n.MustIssue("other", "user:1")
	claims := payload(t, []byte(mine))
	client := claims["client_id"].(string)

	if out := mustRevoke(n, "acme", jwt.JWTRevocation{Token: mine}); out.JTI != claims["jti"] || out.IssuedBefore != 0 || out.Expired ||
		out.KeptUntil.Before(time.Now().Add(15*time.Minute)) || out.KeptUntil.After(time.Now().Add(30*time.Minute)) {
		t.Fatalf("%+v", out)
	}
	if reason(n, "acme", mine) != "revoked" || reason(n, "acme", yours) != "" || reason(n, "other", elsewhere) != "" {
		t.Fatal("by token: the wrong tokens are revoked")
	}
	third := n.MustIssue("acme", "user:1")
	jti := payload(t, []byte(third))["jti"].(string)
	if out := mustRevoke(n, "other", jwt.JWTRevocation{JTI: jti}); out.KeptUntil.IsZero() {
		t.Fatalf("%+v", out)
	}
	if reason(n, "acme", third) != "" {
		t.Fatal("a jti was revoked at one issuer, and another refuses it")
	}
	if out := mustRevoke(n, "acme", jwt.JWTRevocation{JTI: jti}); out.KeptUntil.Before(time.Now().Add(time.Hour)) {
		t.Fatalf("a jti alone is kept until %s, and a token may live for an hour", out.KeptUntil)
	}
	if reason(n, "acme", third) != "revoked" {
		t.Fatal("by jti: not revoked")
	}
	for name, it := range map[string]jwt.JWTRevocation{"sub": {Subject: "user:1"}, "client_id": {ClientID: client}} {
		before := n.MustIssue("acme", "user:1")
		mustRevoke(n, "acme", it)
		again := n.MustIssue("acme", "user:1")
		if reason(n, "acme", before) != "revoked" {
			t.Errorf("%s: a token of before is accepted", name)
		}
		if r := reason(n, "acme", again); r != "" {
			t.Errorf("%s: a token of after is %s", name, r)
		}
		mustRevoke(n, "acme", it)
		if reason(n, "acme", again) != "revoked" {
			t.Errorf("%s: revoked again within the second, and a token of between is accepted", name)
		}
		if reason(n, "other", elsewhere) != "" {
			t.Errorf("%s: another issuer's token is refused", name)
		}
	}
	// An earlier time is no more than it says.
	n.Issuer("third", "", `{}`)
	early := n.MustIssue("third", "user:9")
	if out := mustRevoke(n, "third", jwt.JWTRevocation{Subject: "user:9", IssuedBefore: time.Now().Unix() - 100}); out.IssuedBefore > time.Now().Unix()-100 {
		t.Fatalf("%+v", out)
	}
	if reason(n, "third", early) != "" {
		t.Fatal("a token is refused that was issued after the cut-off")
	}
}

// A node that is a moment behind finds an issuer that another one made, when it has caught up.
func TestARevocationAtAnIssuerThatIsNew(t *testing.T) {
	n := kmstest.NewNode(t)
	c := n.RootCall("jwt/revoke/acme")
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	if _, err := n.JWT.RevokeJWT(t.Context(), c, "acme", []jwt.JWTRevocation{{Token: token}}, false); err != nil {
		t.Fatal(err)
	}
	if got := reason(n, "acme", token); got != "revoked" {
		t.Errorf("after its revocation the token is %q", got)
	}
}

func TestRevocationsThatAreRefused(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Issuer("other", "", `{}`)
	foreign, good := n.MustIssue("other", "user:1"), n.MustIssue("acme", "user:1")
	cut := good[:len(good)-4]
	now := time.Now().Unix()
	for name, c := range map[string]struct {
		it   jwt.JWTRevocation
		says string
	}{
		"nothing":          {jwt.JWTRevocation{}, "one of"},
		"two":              {jwt.JWTRevocation{JTI: "a", Subject: "b"}, "one of"},
		"foreign":          {jwt.JWTRevocation{Token: foreign}, "no token of the issuer"},
		"cut":              {jwt.JWTRevocation{Token: cut}, "no token of the issuer"},
		"garbage":          {jwt.JWTRevocation{Token: "x"}, "no token of the issuer"},
		"time of a token":  {jwt.JWTRevocation{JTI: "a", IssuedBefore: 5}, "issued_before goes with"},
		"end of a subject": {jwt.JWTRevocation{Subject: "a", Expires: 5}, "exp goes with"},
		"negative":         {jwt.JWTRevocation{Subject: "a", IssuedBefore: -1}, "seconds since 1970"},
		"ahead":            {jwt.JWTRevocation{Subject: "a", IssuedBefore: now + 100}, "ahead"},
		"milliseconds":     {jwt.JWTRevocation{Subject: "a", IssuedBefore: now * 1000}, "ahead"},
		"long":             {jwt.JWTRevocation{JTI: strings.Repeat("a", 1025)}, "at most"},
	} {
		if _, err := revoke(n, "acme", c.it); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		} else if strings.Contains(err.Error(), foreign) || strings.Contains(err.Error(), cut) {
			t.Errorf("%s: the error shows the token: %v", name, err)
		}
	}
	if _, err := revoke(n, "none", jwt.JWTRevocation{JTI: "a"}); !errors.Is(err, errs.IssuerNotFound) {
		t.Error(err)
	}
	if all := n.Core.Replica.View().CountIssued().All(); all != 0 {
		t.Errorf("%d entries were made by requests that were refused", all)
	}
	// One that has ended is a success without an entry.
	if out := mustRevoke(n, "acme", jwt.JWTRevocation{JTI: "a", Expires: now - 1000}); !out.Expired || !out.KeptUntil.IsZero() {
		t.Errorf("%+v", out)
	}
	if all := n.Core.Replica.View().CountIssued().All(); all != 0 {
		t.Errorf("an expired token takes memory")
	}
	// In a batch each has its own, and the good ones are done.
	out, err := revoke(n, "acme", jwt.JWTRevocation{Token: foreign}, jwt.JWTRevocation{Token: good}, jwt.JWTRevocation{JTI: "gone", Expires: 1}, jwt.JWTRevocation{Subject: "user:7"})
	if err != nil || !errors.Is(out[0].Err, errs.BadRequest) || out[1].Err != nil || !out[2].Expired || out[3].IssuedBefore == 0 {
		t.Fatalf("%+v %v", out, err)
	}
	if reason(n, "acme", good) != "revoked" || reason(n, "other", foreign) != "" {
		t.Error("the batch revoked the wrong ones")
	}
	if log := string(n.AuditLog()); strings.Contains(log, "user:7") || strings.Contains(log, good) || strings.Contains(log, strings.Split(good, ".")[2]) {
		t.Error("a subject or a token stands in the log")
	}
}

// A request that is sent again under one idempotency key revokes once, and has the
// answer of the first.
func TestARevocationSentTwice(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	once := func(it jwt.JWTRevocation) jwt.RevokedJWT {
		c := n.RootCall("jwt/revoke/acme")
		if err := c.Idempotent("key", []byte(fmt.Sprint(it))); err != nil {
			t.Fatal(err)
		}
		out, err := n.JWT.RevokeJWT(t.Context(), c, "acme", []jwt.JWTRevocation{it}, false)
		if err != nil {
			t.Fatal(err)
		}
		return out[0]
	}
	first := once(jwt.JWTRevocation{Subject: "user:1"})
	token := n.MustIssue("acme", "user:1")
	if second := once(jwt.JWTRevocation{Subject: "user:1"}); second != first {
		t.Fatalf("%+v, and then %+v", first, second)
	}
	if r := reason(n, "acme", token); r != "" {
		t.Fatalf("the repetition refuses what was issued since: %s", r)
	}
}

// Revocations and uses stay through restarts and snapshots.
func TestRevocationsSurvive(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	one, two, used := n.MustIssue("acme", "user:1"), n.MustIssue("acme", "user:2"), n.MustIssue("acme", "user:3")
	mustRevoke(n, "acme", jwt.JWTRevocation{Token: one})
	mustRevoke(n, "acme", jwt.JWTRevocation{Subject: "user:2"})
	if v := verdict(n, "acme", used, jwt.Demand{SingleUse: true}); !v.Active {
		t.Fatalf("%+v", v)
	}
	check := func(when string) {
		t.Helper()
		if reason(n, "acme", one) != "revoked" || reason(n, "acme", two) != "revoked" {
			t.Errorf("%s: a revoked token is accepted", when)
		}
		if v := verdict(n, "acme", used, jwt.Demand{SingleUse: true}); v.Active || v.Reason != "replayed" {
			t.Errorf("%s: a used token is used again: %+v", when, v)
		}
	}
	check("at once")
	n.Restart()
	check("after a restart")
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	check("from a snapshot")
}

func TestOneOfManyUsesIsTheFirst(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"scopes":["a"]}`)
	token := n.MustIssue("acme", "user:1")
	// What is refused for another reason spends nothing.
	for _, d := range []jwt.Demand{{SingleUse: true, Audience: "api://other"}, {SingleUse: true, Scope: "b"}, {SingleUse: true, Typ: "x/y"}} {
		if v := verdict(n, "acme", token, d); v.Active {
			t.Fatalf("%+v: %+v", d, v)
		}
	}
	var wg sync.WaitGroup
	verdicts := make([]jwt.Verdict, 64)
	for i := range verdicts {
		wg.Go(func() {
			out, err := n.JWT.Verify(n.RootCall("jwt/verify/acme"), "acme", jwt.Demand{SingleUse: true}, []string{token}, false)
			if err != nil {
				t.Error(err)
				return
			}
			verdicts[i] = out[0]
		})
	}
	wg.Wait()
	first := 0
	for _, v := range verdicts {
		if v.Active {
			first++
		} else if v.Reason != "replayed" || v.Claims != nil {
			t.Errorf("%+v", v)
		}
	}
	if first != 1 {
		t.Fatalf("%d of 64 were told that the token is active", first)
	}
	if reason(n, "acme", token) != "replayed" {
		t.Error("a spent token is good for whoever does not ask for one use")
	}
	mustRevoke(n, "acme", jwt.JWTRevocation{Token: token})
	if v := verdict(n, "acme", token, jwt.Demand{SingleUse: true}); v.Reason != "revoked" {
		t.Errorf("%+v", v)
	}
	if _, err := n.JWT.Verify(n.RootCall("jwt/verify/acme"), "acme", jwt.Demand{SingleUse: true}, []string{token, token}, true); !errors.Is(err, errs.Unsupported) {
		t.Errorf("single_use in a batch: %v", err)
	}
}

// A use whose outcome is not known is an error and no verdict.
func TestAnUnknownUseIsNoVerdict(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	c := n.RootCall("jwt/verify/acme")
	n.Core.Proposer.EndEpoch() // leadership is lost: certainly not done
	out, err := n.JWT.Verify(c, "acme", jwt.Demand{SingleUse: true}, []string{token}, false)
	if err == nil || out != nil {
		t.Fatalf("%+v %v", out, err)
	}
}

// An entry leaves when nothing that it refuses is accepted any more, also when nobody
// writes.
func TestEntriesLeaveByThemselves(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	view, _ := jwt.FindIssuer(n.RootCall("x").View, "acme")
	id := view.EntryOfJTI("old")
	cmd := &state.RevokeIssued{Issuer: "acme", UUID: view.UUID, Entries: []state.Revocation{{ID: id[:], Exp: time.Now().Unix() - 3600}}}
	if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), cmd); err != nil {
		t.Fatal(err)
	}
	if all := n.Core.Replica.View().CountIssued().All(); all != 1 {
		t.Fatalf("%d entries", all)
	}
	n.Scheduler.ForgetExpired(t.Context(), time.Now().UnixNano())
	if all := n.Core.Replica.View().CountIssued().All(); all != 0 {
		t.Fatalf("%d entries are left", all)
	}
}

// A suspended version may come back, so its tokens can be revoked meanwhile.
func TestTokensOfASuspendedVersionAreRevoked(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	v, _ := jwt.FindIssuer(n.RootCall("x").View, "acme")
	suspended := *v.Signer()
	suspended.State = stored.Suspended
	view := *v
	view.SetOnlyVersion(&suspended)
	if got, err := jwt.SignedBy(&view, nil, token); err != nil || got == nil {
		t.Fatal("a token of a suspended version is none of the issuer's", err)
	}
	suspended.State = stored.Destroyed
	if got, _ := jwt.SignedBy(&view, nil, token); got != nil {
		t.Fatal("a token of a destroyed version is one of the issuer's")
	}
}

func TestIntrospectionOfTokens(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"scopes":["orders:read"]}`)
	token := n.MustIssue("acme", "user:1")
	const inactive = `{"active":false}`
	c := func() *node.Call { return n.RootCall("jwt/introspect/acme") }
	if got := n.Introspect(c(), token, ""); !strings.HasPrefix(got, `{"active":true,"token_type":"Bearer",`) || !strings.Contains(got, `"sub":"user:1"`) {
		t.Fatal(got)
	}
	if got := n.Introspect(c(), token, "api://orders"); got == inactive {
		t.Fatal("refused for its own audience")
	}
	for name, got := range map[string]string{
		"audience": n.Introspect(c(), token, "api://other"), "garbage": n.Introspect(c(), "x", ""), "cut": n.Introspect(c(), token[:len(token)-4], ""),
	} {
		if got != inactive {
			t.Errorf("%s: %s", name, got)
		}
	}
	// An application that sees the tokens of its own audiences alone.
	for list, want := range map[string]bool{"api://orders": true, "api://a api://orders": true, "api://a": false, "": false} {
		app := &state.PutApplication{Application: stored.Application{Name: "rs", Metadata: map[string]string{jwt.AudienceMetadata: list}}}
		if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), app); err != nil {
			t.Fatal(err)
		}
		call := c()
		call.Caller.Application = "rs"
		if got := n.Introspect(call, token, ""); (got != inactive) != want {
			t.Errorf("%q: %s", list, got)
		}
	}
	if v := verdict(n, "acme", token, jwt.Demand{SingleUse: true}); !v.Active {
		t.Fatalf("introspection used the token up: %+v", v)
	}
	mustRevoke(n, "acme", jwt.JWTRevocation{Token: token})
	if got := n.Introspect(c(), token, ""); got != inactive {
		t.Errorf("a revoked token: %s", got)
	}
	bad := jwt.Form{Token: token, Err: errs.Busy}
	if _, err := n.JWT.Introspect(c(), "acme", bad); !errors.Is(err, errs.Busy) {
		t.Error(err)
	}
	if _, err := n.JWT.Introspect(c(), "acme", jwt.Form{}); !errors.Is(err, errs.BadRequest) {
		t.Error(err)
	}
	powerless := c()
	powerless.Caller = policy.Caller{}
	if _, err := n.JWT.Introspect(powerless, "none", bad); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("told something before policy was asked: %v", err)
	}
	if _, err := n.JWT.RevokeJWT(t.Context(), powerless, "none", nil, false); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("told something before policy was asked: %v", err)
	}
}

func TestRevocationByAClient(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Issuer("other", "", `{}`)
	token, foreign := n.MustIssue("acme", "user:1"), n.MustIssue("other", "user:1")
	as := func(c *node.Call, token string) error {
		return n.JWT.RevokeByClient(t.Context(), c, "acme", jwt.Form{Token: token})
	}
	call := func(application, rules string) *node.Call {
		c := n.RootCall("jwt/revocation/acme")
		if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &state.PutPolicy{Policy: stored.Policy{Name: "client", Text: rules}}); err != nil {
			t.Fatal(err)
		}
		n.Core.Refresh(c)
		c.Caller = policy.Caller{Application: application, Policies: []string{"client"}, ACL: access.PoliciesACL(c.View, []string{"client"})}
		c.SetLogin(c.Login, &stored.Token{}, c.Caller)
		return c
	}
	const may, mayAll = `path "jwt/revocation/acme" { capabilities = ["update"] }`, `path "jwt/rev*" { capabilities = ["update"] }`
	for _, nothing := range []string{"x", foreign, token[:len(token)-4]} {
		if err := as(call("web", may), nothing); err != nil {
			t.Errorf("what is no token of the issuer: %v", err)
		}
	}
	if err := as(call("web", may), token); !errors.Is(err, errs.WrongClient) {
		t.Errorf("another client's token: %v", err)
	}
	if err := as(call("", may), token); !errors.Is(err, errs.WrongClient) {
		t.Errorf("nobody's: %v", err)
	}
	if err := as(call("web", ""), token); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("without a policy: %v", err)
	}
	if reason(n, "acme", token) != "" || reason(n, "other", foreign) != "" {
		t.Fatal("a refused request revoked a token")
	}
	own := call("", may)
	own.Token = n.RootCall("x").Token // to whom it was issued
	if err := as(own, token); err != nil || reason(n, "acme", token) != "revoked" {
		t.Fatalf("one's own: %v", err)
	}
	if err := as(own, token); err != nil {
		t.Errorf("again: %v", err)
	}
	second := n.MustIssue("acme", "user:1")
	if err := as(call("web", mayAll), second); err != nil || reason(n, "acme", second) != "revoked" {
		t.Errorf("an operator: %v", err)
	}
}
