package kubeauth_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/test/harness/testca"
)

func TestFailedLoginMakesNoToken(t *testing.T) {
	f := newFixture(t)
	if _, err := f.loginOn(f.begin(), "web", jwt(nil)); !says(err, errs.LoginRefused, "could not load backend configuration") {
		t.Errorf("without settings: %v", err)
	}
	f.must(f.writeConfig(object{"issuer": "https://cluster.example", "disable_iss_validation": false}))
	before := f.LastChange()
	for _, c := range []struct {
		role, jwt, cause string
		kind             error
		told             string
	}{
		{"", jwt(nil), "role", errs.LoginRefused, "missing role"},
		{"db", jwt(nil), "role", errs.LoginRefused, `invalid role name "db"`},
		{jwt(nil), jwt(nil), "role", errs.LoginRefused, "invalid role name (not a name)"},
		{"web", " ", "format", errs.LoginRefused, "missing jwt"},
		{"web", "/var/run/token", "format", errs.LoginDenied, "permission denied"},
		{"web", jwt(object{"exp": nil}), "format", errs.LoginDenied, "permission denied"},
		{"web", jwt(object{"pad": strings.Repeat("x", 16<<10)}), "format", errs.LoginDenied, "permission denied"},
		{"web", jwt(object{"sub": "shop:web"}), "format", errs.LoginDenied, "permission denied"},
		{"web", jwt(object{"sub": subject + ":x"}), "format", errs.LoginDenied, "permission denied"},
		{"web", jwt(object{"iss": "other"}), "issuer", errs.LoginDenied, "invalid issuer (iss) claim"},
		{"web", jwt(object{"aud": []string{}}), "audience", errs.LoginDenied, "invalid audience (aud) claim"},
		{"web", jwt(object{"exp": time.Now().Unix() - 120}), "expiry", errs.LoginDenied, "token is expired"},
		{"web", jwt(object{"sub": "system:serviceaccount:shop:db"}), "bound_service_account_names", errs.LoginDenied, "service account name not authorized"},
		{"web", jwt(object{"sub": "system:serviceaccount:shop2:web"}), "bound_service_account_namespaces", errs.LoginDenied, "namespace not authorized"},
	} {
		call := f.begin()
		if _, err := f.loginOn(call, c.role, c.jwt); !says(err, c.kind, c.told) || call.RefusalFields["cause"] != c.cause {
			t.Errorf("%v, %v; want %q for %s", err, call.RefusalFields, c.told, c.cause)
		}
	}
	if f.asked() != "" || f.LastChange() != before || bytes.Contains(f.AuditLog(), []byte("eyJ")) {
		t.Error("a refusal has asked the API server, written something, or recorded a JWT")
	}
}

// CVE-2024-5798.
func TestAudienceAsStringOrListIsBound(t *testing.T) {
	f := newFixture(t)
	f.must(f.writeConfig(nil))
	f.login(jwt(object{"aud": "signet"}) + "\n")
	f.login(jwt(object{"aud": []string{"other", "signet"}}))
	for _, aud := range []any{"other", []string{"other"}, "signet other"} {
		if _, err := f.loginOn(f.begin(), "web", jwt(object{"aud": aud})); !says(err, errs.LoginDenied, "invalid audience") {
			t.Errorf("%v: %v", aud, err)
		}
	}
}

func TestOnlyTheReviewIsTrusted(t *testing.T) {
	f := newFixture(t)
	f.must(f.writeConfig(nil))
	good := jwt(nil)
	token := f.login(good)
	for _, c := range []struct {
		status         int
		answer, detail string
		renewal        error
	}{
		{201, `{"status": {"error": "no: ` + good + " " + reviewer + `"}}`, "refuses the token: no: [token] [token]", errs.TokenNotRenewable},
		{201, strings.Replace(accepted, "true", "false", 1), "refuses the token", errs.TokenNotRenewable},
		{201, strings.Replace(accepted, `"signet"`, "", 1), "does not confirm the audience", errs.TokenNotRenewable},
		{201, strings.Replace(accepted, "shop:web", "shop:worker", 1), "takes the token for", errs.TokenNotRenewable},
		{200, "{}", "no TokenReview", errs.Busy},
		{200, "<html>", "not that of an API server", errs.Busy},
		{201, accepted + strings.Repeat(" ", 300<<10), "more than 256 KiB", errs.Busy},
		{302, accepted, "redirect", errs.Busy},
		{401, accepted, "401 to token_reviewer_jwt", errs.Busy},
		{403, accepted, "system:auth-delegator", errs.Busy},
		{500, accepted, "answers 500", errs.Busy},
	} {
		f.answers(c.status, c.answer)
		call := f.begin()
		_, err := f.loginOn(call, "web", good)
		if !says(err, errs.LoginDenied, "") || err.Error() != "permission denied" || call.RefusalFields["cause"] != "token_review" || !strings.Contains(call.RefusalFields["detail"], c.detail) {
			t.Errorf("%v, %v; want %q", err, call.RefusalFields, c.detail)
		}
		if errors.As(err, new(interface{ Advice() string })) != (c.renewal == errs.Busy) {
			t.Errorf("%q: only the lack of a verdict has advice", c.detail)
		}
		if err := f.renew(token); !says(err, c.renewal, "") {
			t.Errorf("renewal after %q: %v", c.detail, err)
		}
	}
	f.answers(201, accepted)
	f.Succeeds(f.renew(token))

	// A TokenReview is no namespace without labels.
	f.must(f.writeRole(object{"bound_service_account_namespaces": "", "bound_service_account_namespace_selector": `{"matchExpressions": [{"key": "a", "operator": "DoesNotExist"}]}`}))
	if _, err := f.loginOn(f.begin(), "web", good); !says(err, errs.LoginDenied, "namespace not authorized") {
		t.Errorf("selector: %v", err)
	}
}

func TestRenewalEndsWithTheJWTOrTheRule(t *testing.T) {
	f := newFixture(t)
	f.must(f.writeConfig(nil))
	token := f.login(jwt(nil))
	f.must(f.writeRole(object{"bound_service_account_names": "db"}))
	if err := f.renew(token); !says(err, errs.TokenNotRenewable, "bound_service_account_names") {
		t.Errorf("after the role has changed: %v", err)
	}
	f.CloseRole("auth/k8s/", "web")
	if err := f.renew(token); !says(err, errs.TokenNotRenewable, `"closed"`) {
		t.Errorf("after a restore: %v", err)
	}
	f.must(f.writeRole(nil))
	f.PassTime(2 * time.Hour)
	if err := f.renew(token); !errors.Is(err, errs.TokenNotRenewable) || !strings.Contains(err.Error(), "has expired; log in again") ||
		!f.Authenticates(token) {
		t.Errorf("after the JWT has expired: %v", err)
	}
}

func TestRequestThatIsEvaluatedAgainIsReviewedOnce(t *testing.T) {
	f := newFixture(t)
	f.must(f.writeConfig(nil))
	for _, c := range []struct {
		change func() (*node.Call, error)
		asked  string
	}{
		{func() (*node.Call, error) { return f.writeRole(object{"token_ttl": "1h"}) }, reviewer},
		{func() (*node.Call, error) { return f.writeConfig(object{"token_reviewer_jwt": "new"}) }, reviewer + " new"},
	} {
		first, token := f.begin(), jwt(nil)
		f.must(c.change())
		if _, err := f.loginOn(first, "web", token); !errs.IsStale(err) {
			t.Fatalf("on the old state: %v", err)
		}
		second, err := f.Core.BeginAt(t.Context(), first.Origin, node.BeginOptions{Latest: true, Previous: first})
		f.Succeeds(err)
		_, err = f.loginOn(second, "web", token)
		if asked := f.asked(); err != nil || asked != c.asked {
			t.Errorf("%v; reviews by %q, want %q", err, asked, c.asked)
		}
	}
}

func TestTokenOfThePodGoesOnlyToItsOwnServer(t *testing.T) {
	f := newFixture(t)
	dir, caller, own := t.TempDir(), jwt(nil), f.server.Listener.Addr().String()
	write := func(name, text string) { f.Succeeds(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)) }
	write("token", "pod-1\n")
	for i, c := range []struct {
		podServer, podCA string
		config           object
		bearer           string // "" if no request may arrive
	}{
		{own, f.ca, nil, reviewer},
		{own, f.ca, object{"token_reviewer_jwt": "", "disable_local_ca_jwt": true}, caller},
		{own, f.ca, object{"token_reviewer_jwt": "", "kubernetes_host": f.server.URL + "/proxy"}, caller},
		{"127.0.0.1:1", f.ca, object{"token_reviewer_jwt": "", "kubernetes_ca_cert": ""}, caller},
		{own, testca.Root(t, "Cluster").PEM(), object{"token_reviewer_jwt": ""}, ""},
		{own, f.ca, object{"token_reviewer_jwt": "", "kubernetes_ca_cert": ""}, "pod-1"},
	} {
		write("ca.crt", c.podCA)
		f.KubeAuth.RunInPod(dir, c.podServer)
		f.must(f.writeConfig(c.config))
		_, err := f.loginOn(f.begin(), "web", caller)
		if asked := f.asked(); asked != c.bearer || (err == nil) != (c.bearer != "") {
			t.Errorf("case %d: %v, with the bearer %q", i, err, asked)
		}
	}
	write("token", "pod-2")
	f.AdvanceTime(2 * time.Minute)
	if f.login(caller); f.asked() != "pod-2" {
		t.Error("the Pod's token was not read again")
	}
}
