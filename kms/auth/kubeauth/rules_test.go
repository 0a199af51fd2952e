package kubeauth

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestReadAccount(t *testing.T) {
	t.Parallel()
	encode := base64.RawURLEncoding.EncodeToString
	withClaims := func(claims string) string {
		return encode([]byte(`{"alg":"ES256"}`)) + "." + encode([]byte(claims)) + "." + encode(make([]byte, 64))
	}
	withSubject := func(subject string) string { return withClaims(fmt.Sprintf(`{"exp":1000,"sub":%q}`, subject)) }

	for _, tc := range []struct{ name, jwt, want string }{
		{"service account", withSubject("system:serviceaccount:shop:web"), "web in shop"},
		{"too long", strings.Repeat("a", maxJWT+1), "16 KiB"},
		{"no JWT", "text", "not a signed JWT"},
		{"no expiry", withClaims(`{"sub":"system:serviceaccount:shop:web"}`), "use a projected one"},
		{"no prefix", withSubject("shop:web"), "not a service account"},
		{"no namespace", withSubject("system:serviceaccount::web"), "not a service account"},
		{"no name", withSubject("system:serviceaccount:shop"), "not a service account"},
		{"colon in the name", withSubject("system:serviceaccount:shop:web:x"), "not a service account"},
	} {
		acc, err := readAccount(tc.jwt)
		got := acc.name + " in " + acc.namespace
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestCheckClaims(t *testing.T) {
	t.Parallel()
	const now = 1000
	type input struct {
		config authstate.KubernetesConfig
		rule   authstate.KubernetesRule
		acc    account
	}
	const name, namespace = "bound_service_account_names", "bound_service_account_namespaces"
	expiredFor := func(seconds int64) func(*input) {
		return func(in *input) { in.acc.claims.Expires = jose.DateOf(now - seconds) }
	}

	for _, tc := range []struct {
		name       string
		change     func(*input)
		wantFailed string
	}{
		{"valid", func(*input) {}, ""},
		{"other issuer", func(in *input) { in.acc.claims.Issuer = "other" }, "issuer"},
		{"issuer not validated", func(in *input) { in.config = authstate.KubernetesConfig{Issuer: "other"} }, ""},
		{"no issuer to compare", func(in *input) { in.config.Issuer = "" }, ""},
		{"other audience", func(in *input) { in.rule.Audience = "other" }, "audience"},
		{"the audience is no glob", func(in *input) { in.rule.Audience = "*" }, "audience"},
		{"within the leeway", expiredFor(leeway), ""},
		{"past the leeway", expiredFor(leeway + 1), "expiry"},
		{"other name", func(in *input) { in.acc.name = "db" }, name},
		{"other namespace", func(in *input) { in.acc.namespace = "bank" }, namespace},
		{"namespace left to the selector", func(in *input) {
			in.acc.namespace = "bank"
			in.rule.NamespaceSelector = "{}"
		}, ""},
		{"every rule, in order", func(in *input) { in.acc = account{claims: &jose.Claims{}} },
			"issuer audience expiry " + name + " " + namespace},
	} {
		claims := jose.Claims{Issuer: "cluster", Audience: []string{"api", "signet"}, Expires: jose.DateOf(now)}
		in := input{
			config: authstate.KubernetesConfig{Issuer: "cluster", CheckIssuer: true},
			rule:   authstate.KubernetesRule{Audience: "signet", Names: []string{"w*"}, Namespaces: []string{"shop"}},
			acc:    account{claims: &claims, namespace: "shop", name: "web"},
		}
		tc.change(&in)

		var failed []string
		for _, check := range checkClaims(&in.config, &in.rule, in.acc, time.Unix(now, 0)) {
			if check.Err != nil {
				failed = append(failed, check.Rule)
			}
		}
		if got := strings.Join(failed, " "); got != tc.wantFailed {
			t.Errorf("%s: the failed rules are %q, want %q", tc.name, got, tc.wantFailed)
		}
	}
}

func TestNeedsSelector(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, namespace, selector string
		want                      bool
	}{
		{"listed", "shop", "", false},
		{"listed, with a selector", "shop", "{}", false},
		{"not listed", "bank", "", false},
		{"not listed, with a selector", "bank", "{}", true},
	} {
		rule := &authstate.KubernetesRule{Namespaces: []string{"shop"}, NamespaceSelector: tc.selector}
		if got := needsSelector(rule, tc.namespace); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

// Results of a step that involves the API server.
const (
	passes       = "passes"
	rejects      = "rejects"
	lacksVerdict = "lacks a verdict"
)

func wantResult(t *testing.T, name string, err error, want string) {
	t.Helper()
	got := rejects
	if err == nil {
		got = passes
	} else if errors.As(err, &noVerdict{}) {
		got = lacksVerdict
	}
	if got != want {
		t.Errorf("%s: it %s (%v), but want that it %s", name, got, err, want)
	}
}

func TestCheckLabels(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, selector, want string }{
		{"matching", `{"matchLabels": {"team": "shop"}}`, passes},
		{"other value", `{"matchLabels": {"team": "bank"}}`, rejects},
		{"unreadable", `team: shop`, rejects},
	} {
		rule := &authstate.KubernetesRule{NamespaceSelector: tc.selector}
		wantResult(t, tc.name, checkLabels(rule, "shop", map[string]string{"team": "shop"}), tc.want)
	}
}

func TestNeedsReview(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		failed                     string
		wantLogin, wantExplanation bool
	}{
		{"", true, true},
		{"pem_keys", false, true},
		{"bound_service_account_names", false, true},
		{ruleAudience, false, false},
		{ruleExpiry, false, false},
	} {
		checks := []external.Check{external.Passed(ruleAudience), external.Passed(ruleExpiry)}
		if tc.failed != "" {
			checks = append(checks, external.Failed(tc.failed, errs.LoginDenied, "failed"))
		}

		if got := needsReview(checks, false); got != tc.wantLogin {
			t.Errorf("a login that fails %q: got %v, want %v", tc.failed, got, tc.wantLogin)
		}
		if got := needsReview(checks, true); got != tc.wantExplanation {
			t.Errorf("an explanation that fails %q: got %v, want %v", tc.failed, got, tc.wantExplanation)
		}
	}
}

func apiWith(kind string) *api {
	return &api{jwt: wire.SecretOf("caller-token"), bearer: bearer{kind: kind, token: wire.SecretOf("bearer-token")}}
}

func TestReviewError(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, bearer string
		status       int
		want         string
	}{
		{"the caller is unknown", byCaller, http.StatusUnauthorized, rejects},
		{"the reviewer is unknown", byReviewer, http.StatusUnauthorized, lacksVerdict},
		{"the Pod is unknown", byPod, http.StatusUnauthorized, lacksVerdict},
		{"the caller may not review", byCaller, http.StatusForbidden, lacksVerdict},
		{"server error", byCaller, http.StatusInternalServerError, lacksVerdict},
		{"no response", byCaller, 0, lacksVerdict},
	} {
		wantResult(t, tc.name, apiWith(tc.bearer).reviewError(tc.status, errors.New("failed")), tc.want)
	}
}

func TestCheckReview(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name   string
		review *reviewStatus
		want   string
	}{
		{"confirmed", &reviewStatus{Authenticated: true, Audiences: []string{"api", "signet"}}, passes},
		{"no status", nil, lacksVerdict},
		{"not authenticated", &reviewStatus{Audiences: []string{"signet"}}, rejects},
		{"no audience", &reviewStatus{Authenticated: true}, rejects},
		{"other audience", &reviewStatus{Authenticated: true, Audiences: []string{"api"}}, rejects},
	} {
		wantResult(t, tc.name, apiWith(byReviewer).checkReview(tc.review, "signet"), tc.want)
	}
}

func TestCheckSubject(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ reviewed, want string }{
		{"system:serviceaccount:shop:web", passes},
		{"system:serviceaccount:shop:db", rejects},
		{"", rejects},
	} {
		err := apiWith(byReviewer).checkSubject(user{Username: tc.reviewed}, "system:serviceaccount:shop:web")
		wantResult(t, tc.reviewed, err, tc.want)
	}
}

func TestRenewalError(t *testing.T) {
	t.Parallel()
	rejected := errors.New("rejected")
	expired := resultOf(ruleExpiry, errExpired, rejected)
	revoked := resultOf("revoked", errs.LoginDenied, rejected)
	unreachable := resultOf("token_review", errs.LoginDenied, noVerdict{rejected})

	for _, tc := range []struct {
		name    string
		aborted error
		checks  []external.Check
		want    error
		words   string
	}{
		{"overloaded", errs.RateLimited, nil, errs.RateLimited, ""},
		{"no verdict", nil, []external.Check{unreachable}, errs.Busy, "keeps its TTL"},
		{"expired", nil, []external.Check{expired}, errs.TokenNotRenewable, "has expired"},
		{"a verdict comes first", nil, []external.Check{revoked, unreachable}, errs.TokenNotRenewable, `"revoked"`},
	} {
		a := &external.Attempt{}
		a.Abort(tc.aborted)
		a.Report(tc.checks...)

		err := renewalError(a)
		if !errors.Is(err, tc.want) {
			t.Fatalf("%s: got error %v, want %v", tc.name, err, tc.want)
		}
		if !strings.Contains(err.Error(), tc.words) {
			t.Errorf("%s: got %q, want %q in it", tc.name, err, tc.words)
		}
	}
}
