package kubeauth

import (
	"context"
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
		name := strings.TrimSpace(role)
		jwt := savedtext.JWT(text.Reveal())

		switch {
		case name == "":
			a.Fail("role", errNoRole, "the login names no role")
		case jwt == "":
			a.Fail("format", errNoJWT, "the login has no jwt")
		case a.UseRole(name, errs.Errorf(errs.LoginRefused, "invalid role name %s", external.QuoteName(name))):
			return s.judge(ctx, a, jwt)
		}
		return nil
	}
}

// judge applies the rules of a.Role to a token. Those that need no other server come first.
func (s *Service) judge(ctx context.Context, a *external.Attempt, jwt string) *external.Identity {
	if a.Config == nil {
		a.Fail("config", errNoConfig, "nothing was written to %sconfig", a.Mount.Path)
		return nil
	}
	acc, err := readAccount(jwt)
	if !a.Report(resultOf("format", errs.LoginDenied, err)) {
		return nil
	}

	config := a.Config.Kubernetes
	now := a.Call.OutsideNow()
	caller := outbound.Caller{Source: a.Call.Source(), Authenticated: a.Renewal || a.Explain}
	server := s.apiFor(config, caller, jwt, now)

	var checks []external.Check
	cred := issuers.Credential{Token: acc.token}
	if len(config.Keys) != 0 {
		cred.Signer, err = server.cluster.signer(ctx, a.Call.CPU(), acc.token)
		if fairshare.Rejected(err) {
			a.Abort(err)
			return nil
		}
		checks = append(checks, resultOf("pem_keys", errs.LoginDenied, err))
	}
	checks = append(checks, checkClaims(config, a.Role.Kubernetes, acc, now)...)
	a.Report(checks...)

	if !needsReview(checks, a.Explain) {
		return nil
	}
	return judgeWithServer(ctx, a, server, acc, cred)
}

// judgeWithServer asks for a TokenReview, and then applies the rules that only a genuine token may reach. A made-up
// token therefore learns nothing about revocations, and causes no second request.
func judgeWithServer(
	ctx context.Context, a *external.Attempt, server *api, acc account, cred issuers.Credential,
) *external.Identity {
	rule := a.Role.Kubernetes
	kept := keptAnswers(a)

	who, err := kept.review.get(func() (user, error) { return server.review(ctx, rule.Audience) })
	if err == nil {
		err = server.checkSubject(who, acc.claims.Subject)
	}
	if !a.Report(resultOf("token_review", errs.LoginDenied, err)) {
		return nil
	}
	server.caller.Authenticated = true // made-up tokens must not crowd out the rest of this login

	if reason, why := issuers.CheckLogin(a.Call, cred); reason != jose.ReasonNone {
		a.Fail(string(reason), errs.LoginDenied, "%s", why)
	}

	if needsSelector(rule, acc.namespace) {
		labels, err := kept.labels.get(func() (map[string]string, error) { return server.labels(ctx, acc.namespace) })
		if err == nil {
			err = checkLabels(rule, acc.namespace, labels)
		}
		a.Report(resultOf("bound_service_account_namespace_selector", errNamespace, err))
	}

	if a.Failed() {
		return nil
	}
	return identity(a.Role, acc, who, server.jwt)
}

// identity describes a service account that the API server has confirmed as who.
func identity(role *authstate.ExternalRole, acc account, who user, jwt wire.Secret) *external.Identity {
	meta := map[string]string{
		"role":                        role.ShortName(),
		"service_account_name":        acc.name,
		"service_account_namespace":   acc.namespace,
		"service_account_uid":         who.UID,
		"service_account_secret_name": "", // Vault sets it only for the token in a Secret
	}
	if pod := who.Extra["authentication.kubernetes.io/pod-name"]; len(pod) == 1 {
		meta["pod_name"] = pod[0]
	}

	return &external.Identity{
		Name:  acc.namespace + "-" + acc.name,
		Meta:  meta,
		Proof: func() []byte { return []byte(jwt.Reveal()) },
	}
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
// with its Pod, its service account, or its lifetime (invariant 11: anything that was revoked stays that way). If the
// API server gives no verdict the error is errs.Busy, and a later renewal may succeed. Neither error shortens the
// token's life.
func (s *Service) CheckRenewal(ctx context.Context, c *node.Call, m *mounts.Mount, token *authstate.Token) error {
	a := external.NewRenewal(c, m, token)
	if !a.Report(external.CheckOpen(a.Role)) {
		return renewalError(a)
	}
	if s.judge(ctx, a, string(token.Proof)) == nil {
		return renewalError(a)
	}
	return nil
}
