package kubeauth

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/outbound"
	issuers "github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Refusals, with Vault's texts.
var (
	errNoRole    = errs.Errorf(errs.LoginRefused, "missing role")
	errNoJWT     = errs.Errorf(errs.LoginRefused, "missing jwt")
	errNoConfig  = errs.Errorf(errs.LoginRefused, "could not load backend configuration")
	errIssuer    = errs.Errorf(errs.LoginDenied, "invalid issuer (iss) claim")
	errAudience  = errs.Errorf(errs.LoginDenied, "invalid audience (aud) claim: audience claim does not match any expected audience")
	errExpired   = errs.Errorf(errs.LoginDenied, "invalid expiration time (exp) claim: token is expired")
	errName      = errs.Errorf(errs.LoginDenied, "service account name not authorized")
	errNamespace = errs.Errorf(errs.LoginDenied, "namespace not authorized")
)

const (
	maxJWT = 16 << 10 // bytes; a service token keeps its JWT
	leeway = 60       // seconds after exp in which the API server, whose clock may differ, still decides
)

// Login exchanges the token of a service account for a token of Signet. Errors: errs.LoginRefused,
// errs.LoginDenied, and those of [external.Method.Login].
func (s *Service) Login(ctx context.Context, c *node.Call, req wire.JWTLoginRequest) (credential.Token, auth.TokenInfo, error) {
	return s.Method.Login(ctx, c, "login", s.verify(ctx, req.Role.Value, req.JWT))
}

// Explain reports what a login would do, for which it asks the API server; see [external.Method.Explain].
func (s *Service) Explain(ctx context.Context, c *node.Call, req wire.ExplainLoginRequest) (*wire.LoginExplanation, error) {
	return s.Method.Explain(c, s.verify(ctx, req.Role.Value, req.JWT))
}

func (s *Service) verify(ctx context.Context, role string, text wire.Secret) external.Verify {
	return func(a *external.Attempt) *external.Identity {
		switch jwt := savedtext.JWT(text.Reveal()); {
		case strings.TrimSpace(role) == "":
			a.Fail("role", errNoRole, "the login names no role")
		case jwt == "":
			a.Fail("format", errNoJWT, "the login has no jwt")
		case a.UseRole(role, errs.Errorf(errs.LoginRefused, "invalid role name %s", external.QuoteName(strings.TrimSpace(role)))):
			return s.judge(ctx, &trial{Attempt: a}, jwt)
		}
		return nil
	}
}

// trial is an attempt that remembers its first failure, which a renewal reports in its own way.
type trial struct {
	*external.Attempt
	renewal bool
	err     error
}

// check notes the result of a rule, and reports whether it is met.
func (t *trial) check(rule string, told, err error) bool {
	if err == nil {
		t.Pass(rule)
		return true
	}
	if errors.As(err, &noVerdict{}) {
		told = external.NoVerdict(told)
	}
	if t.Fail(rule, told, "%v", err); t.err == nil {
		t.err = err
	}
	return false
}

// unless returns nil if ok, and otherwise an error with the formatted text.
func unless(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// account is what a token says about itself. Only a review makes it true.
type account struct {
	token           *jose.Token
	claims          *jose.Claims
	namespace, name string
}

func readAccount(jwt string) (a account, err error) {
	if len(jwt) > maxJWT {
		return a, fmt.Errorf("the token has more than %d KiB", maxJWT>>10)
	}
	if a.token, err = jose.Parse(jwt); err != nil {
		return a, fmt.Errorf("the token is not a signed JWT: %w", err)
	}
	if a.claims, err = jose.ParseClaims(a.token.Payload); err != nil {
		return a, fmt.Errorf("%w; the token in a Secret has neither expiry nor audience, so use a projected one", err)
	}
	rest, ok := strings.CutPrefix(a.claims.Subject, "system:serviceaccount:")
	a.namespace, a.name, _ = strings.Cut(rest, ":")
	return a, unless(ok && a.namespace != "" && a.name != "" && !strings.Contains(a.name, ":"), "the subject %q is not a service account", a.claims.Subject)
}

// judge applies the rules of t.Role to a token. Those that need no other server come first.
func (s *Service) judge(ctx context.Context, t *trial, jwt string) *external.Identity {
	if t.Config == nil {
		t.check("config", errNoConfig, fmt.Errorf("nothing was written to %sconfig", t.Mount.Path))
		return nil
	}
	acc, err := readAccount(jwt)
	if !t.check("format", errs.LoginDenied, err) {
		return nil
	}
	k, r, claims, now := t.Config.Kubernetes, t.Role.Kubernetes, acc.claims, t.Call.OutsideNow()
	server := s.apiFor(k, outbound.Caller{Source: t.Call.Source(), Authenticated: t.renewal || t.Explain}, jwt, now)
	cred := issuers.Credential{Token: acc.token}
	if len(k.Keys) != 0 {
		if err = server.cluster.err; err == nil {
			cred.Signer, err = server.cluster.keys.Signer(ctx, t.Call.CPU(), acc.token)
		}
		if fairshare.Rejected(err) {
			t.Abort(err)
			return nil
		}
		t.check("pem_keys", errs.LoginDenied, err)
	}
	if k.CheckIssuer && k.Issuer != "" {
		t.check("issuer", errIssuer, unless(claims.Issuer == k.Issuer, "the token is from %q, and the mount wants %q", claims.Issuer, k.Issuer))
	}
	forUs := t.check("audience", errAudience, unless(slices.Contains(claims.Audience, r.Audience),
		"the token is for %q, and the role wants %q; give the Pod a projected serviceAccountToken with that audience", claims.Audience, r.Audience))
	current := t.check("expiry", errExpired, unless(now.Unix() <= claims.Expires.Unix()+leeway, "the token expired at %s; read its file again for each login", formatDate(claims.Expires)))
	t.check("bound_service_account_names", errName, unless(auth.AnyGlob(r.Names, acc.name), "the service account is %q, and the role wants one of %q", acc.name, r.Names))
	listed := auth.AnyGlob(r.Namespaces, acc.namespace)
	if listed || r.NamespaceSelector == "" {
		t.check("bound_service_account_namespaces", errNamespace, unless(listed, "the namespace is %q, and the role wants one of %q", acc.namespace, r.Namespaces))
	}
	if t.Failed() && (!t.Explain || !forUs || !current) {
		return nil
	}

	kept := keptAnswers(t.Attempt)
	who, err := kept.review.get(func() (user, error) { return server.review(ctx, r.Audience) })
	if err == nil {
		err = unless(who.Username == claims.Subject, "the API server takes the token for %q, and not for %q", server.scrub(who.Username), claims.Subject)
	}
	if !t.check("token_review", errs.LoginDenied, err) {
		return nil
	}
	server.caller.Authenticated = true // made-up tokens must not crowd out the rest of this login
	if reason, why := issuers.CheckLogin(t.Call, cred); reason != jose.ReasonNone {
		t.check(string(reason), errs.LoginDenied, errors.New(why))
	}
	if !listed && r.NamespaceSelector != "" {
		labels, err := kept.labels.get(func() (map[string]string, error) { return server.labels(ctx, acc.namespace) })
		if err == nil {
			s, bad := parseSelector(r.NamespaceSelector)
			err = unless(bad == nil && s.matches(labels), "the namespace %q has the labels %q, and the role wants %s", acc.namespace, labels, r.NamespaceSelector)
		}
		t.check("bound_service_account_namespace_selector", errNamespace, err)
	}
	if t.Failed() {
		return nil
	}
	meta := map[string]string{
		"role": t.Role.ShortName(), "service_account_name": acc.name, "service_account_namespace": acc.namespace, "service_account_uid": who.UID,
		"service_account_secret_name": "", // Vault sets it only for the token in a Secret
	}
	if pod := who.Extra["authentication.kubernetes.io/pod-name"]; len(pod) == 1 {
		meta["pod_name"] = pod[0]
	}
	return &external.Identity{Name: acc.namespace + "-" + acc.name, Meta: meta, Proof: func() []byte { return []byte(jwt) }}
}

// answers are what the API server has told one request. They serve each evaluation of the request that
// puts the same question to the same server.
type answers struct {
	question question
	review   answer[user]
	labels   answer[map[string]string]
}

type question struct {
	config   *authstate.KubernetesConfig
	audience string
}

func keptAnswers(a *external.Attempt) *answers {
	q := question{a.Config.Kubernetes, a.Role.Kubernetes.Audience}
	kept, ok := a.Call.Kept.(*answers)
	if !ok || kept.question != q {
		kept = &answers{question: q}
		a.Call.Kept = kept
	}
	return kept
}

type answer[T any] struct {
	given bool
	value T
	err   error
}

func (a *answer[T]) get(ask func() (T, error)) (T, error) {
	if !a.given {
		a.value, a.err = ask()
		a.given = true
	}
	return a.value, a.err
}

// CheckRenewal implements auth.Renewer. The JWT of the login must still log in to the role, so renewals end
// with its Pod, its service account or its lifetime. If the API server gives no verdict the error is
// errs.Busy, and a later renewal may succeed. Neither refusal shortens the token's life.
func (s *Service) CheckRenewal(ctx context.Context, c *node.Call, m *mounts.Mount, token *authstate.Token) error {
	role := c.View.ExternalRole(m.RoleName(token.Meta[authstate.LoginRole]))
	t := &trial{Attempt: &external.Attempt{Call: c, Mount: m, Config: c.View.ExternalConfig(m), Role: role}, renewal: true}
	if t.check("closed", errs.LoginDenied, unless(!role.Closed, "a restore brought the role back")) && s.judge(ctx, t, string(token.Proof)) != nil {
		return nil
	}
	switch {
	case t.Aborted() != nil:
		return t.Aborted()
	case errors.As(t.err, &noVerdict{}):
		return errs.Errorf(errs.Busy, "the token wasn't renewed because the Kubernetes API server couldn't check "+
			"its service account JWT; the token keeps its TTL, so try again shortly")
	case t.FailedRule() == "expiry":
		return errs.Errorf(errs.TokenNotRenewable, "the JWT that you logged in with has expired; log in again with "+
			"the Pod's current JWT")
	}
	return errs.Errorf(errs.TokenNotRenewable, "the JWT that you logged in with is no longer accepted: it fails the rule %q", t.FailedRule())
}
