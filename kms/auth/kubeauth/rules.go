package kubeauth

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/authstate"
)

const (
	maxJWT = 16 << 10 // bytes; a service token keeps its JWT
	leeway = 60       // seconds after exp in which the API server, whose clock may differ, still decides
)

// The rules on which later decisions depend.
const (
	ruleAudience = "audience"
	ruleExpiry   = "expiry"
)

// resultOf returns the check of a rule whose step ended with err, which is nil if the rule is met.
func resultOf(rule string, told, err error) external.Check {
	if errors.As(err, &noVerdict{}) {
		told = external.NoVerdict(told)
	}
	return external.Check{Rule: rule, Err: err, Told: told}
}

// account is what a token says about itself. None of it can be trusted until a TokenReview confirms it.
type account struct {
	token           *jose.Token
	claims          *jose.Claims
	namespace, name string
}

// readAccount rejects anything but an expiring JWT whose subject is a service account.
func readAccount(jwt string) (account, error) {
	if len(jwt) > maxJWT {
		return account{}, fmt.Errorf("the token has more than %d KiB", maxJWT>>10)
	}

	token, err := jose.Parse(jwt)
	if err != nil {
		return account{}, fmt.Errorf("the token is not a signed JWT: %w", err)
	}
	claims, err := jose.ParseClaims(token.Payload)
	if err != nil {
		return account{}, fmt.Errorf(
			"%w; the token in a Secret has neither expiry nor audience, so use a projected one", err)
	}

	rest, hasPrefix := strings.CutPrefix(claims.Subject, "system:serviceaccount:")
	namespace, name, _ := strings.Cut(rest, ":")
	hasTwoParts := namespace != "" && name != "" && !strings.Contains(name, ":")
	if !hasPrefix || !hasTwoParts {
		return account{}, fmt.Errorf("the subject %q is not a service account", claims.Subject)
	}
	return account{token: token, claims: claims, namespace: namespace, name: name}, nil
}

// checkClaims compares the token's unverified claims with the mount and the role. It can reject a login, but only a
// TokenReview can allow one.
func checkClaims(
	config *authstate.KubernetesConfig, rule *authstate.KubernetesRule, acc account, now time.Time,
) []external.Check {
	var checks []external.Check
	if config.CheckIssuer && config.Issuer != "" {
		checks = append(checks, checkIssuer(config.Issuer, acc.claims))
	}

	checks = append(checks, checkAudience(rule, acc.claims), checkExpiry(acc.claims, now), checkName(rule, acc.name))
	if !needsSelector(rule, acc.namespace) {
		checks = append(checks, checkNamespace(rule, acc.namespace))
	}
	return checks
}

func checkIssuer(want string, claims *jose.Claims) external.Check {
	if claims.Issuer != want {
		return external.Failed("issuer", errIssuer,
			"the token is from %q, and the mount wants %q", claims.Issuer, want)
	}
	return external.Passed("issuer")
}

func checkAudience(rule *authstate.KubernetesRule, claims *jose.Claims) external.Check {
	if !slices.Contains(claims.Audience, rule.Audience) {
		return external.Failed(ruleAudience, errAudience,
			"the token is for %q, and the role wants %q; "+
				"give the Pod a projected serviceAccountToken with that audience", claims.Audience, rule.Audience)
	}
	return external.Passed(ruleAudience)
}

func checkExpiry(claims *jose.Claims, now time.Time) external.Check {
	if now.Unix() > claims.Expires.Unix()+leeway {
		return external.Failed(ruleExpiry, errExpired,
			"the token expired at %s; read its file again for each login", formatDate(claims.Expires))
	}
	return external.Passed(ruleExpiry)
}

func checkName(rule *authstate.KubernetesRule, name string) external.Check {
	if !auth.AnyGlob(rule.Names, name) {
		return external.Failed("bound_service_account_names", errName,
			"the service account is %q, and the role wants one of %q", name, rule.Names)
	}
	return external.Passed("bound_service_account_names")
}

func checkNamespace(rule *authstate.KubernetesRule, namespace string) external.Check {
	if !auth.AnyGlob(rule.Namespaces, namespace) {
		return external.Failed("bound_service_account_namespaces", errNamespace,
			"the namespace is %q, and the role wants one of %q", namespace, rule.Namespaces)
	}
	return external.Passed("bound_service_account_namespaces")
}

// needsSelector reports whether the namespace's labels decide, instead of checkNamespace. As in Vault, a namespace
// passes if either the role's list or its selector allows it.
func needsSelector(rule *authstate.KubernetesRule, namespace string) bool {
	return rule.NamespaceSelector != "" && !auth.AnyGlob(rule.Namespaces, namespace)
}

// checkLabels returns an error unless the role's selector matches the namespace's labels. A selector that can't be
// parsed matches nothing.
func checkLabels(rule *authstate.KubernetesRule, namespace string, labels map[string]string) error {
	selector, err := parseSelector(rule.NamespaceSelector)
	if err != nil || !selector.matches(labels) {
		return fmt.Errorf("the namespace %q has the labels %q, and the role wants %s",
			namespace, labels, rule.NamespaceSelector)
	}
	return nil
}

// needsReview decides whether to send the token to the API server, given the checks so far. A login that has already
// failed causes no request. An explanation goes on, unless the review would only repeat the failure.
func needsReview(checks []external.Check, explain bool) bool {
	if !explain {
		return external.FirstFailure(checks) == nil
	}

	return !slices.ContainsFunc(checks, func(check external.Check) bool {
		alsoReviewed := check.Rule == ruleAudience || check.Rule == ruleExpiry
		return alsoReviewed && check.Err != nil
	})
}

// renewalError returns the error for a renewal that failed. Only a verdict ends renewals. After any other failure, the
// client may try again.
func renewalError(a *external.Attempt) error {
	switch {
	case a.Aborted() != nil:
		return a.Aborted()
	case a.LacksVerdict():
		return errs.Errorf(errs.Busy, "the token wasn't renewed because the Kubernetes API server couldn't check "+
			"its service account JWT; the token keeps its TTL, so try again shortly")
	case a.FailedRule() == ruleExpiry:
		return errs.Errorf(errs.TokenNotRenewable, "the JWT that you logged in with has expired; log in again with "+
			"the Pod's current JWT")
	}
	return external.NoLongerAccepted("JWT", a.FailedRule())
}
