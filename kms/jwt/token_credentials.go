package jwt

import (
	"cmp"
	"errors"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/stored"
)

// clientCredentials issues a token to a client for itself (RFC 6749, section 4.4). Like Sign, it
// writes nothing to the raft log.
func (s *Service) clientCredentials(c *node.Call, issuer string, req *TokenRequest) (out wire.TokenResponse, err error) {
	sign := &SignRequest{Subject: new(c.Caller.Application), Scope: req.Scope}
	if req.Resource != "" {
		sign.Audience = []string{req.Resource}
	}
	var client *stored.Client
	var profile string
	var refused error
	choose := func() {
		if client, refused = callingClient(c, issuer, req.GrantType); refused == nil {
			profile, refused = chooseProfile(c, client, sign)
		}
		if refused == nil {
			refused = s.limitSigning(c, issuer, profile, req)
		}
	}
	// As with every rate limit, a refusal must cost neither a use of the secret nor a durable record.
	if choose(); errors.Is(refused, errs.RateLimited) {
		s.node.Reject(c.Origin, c, refused)
		return out, refused
	}
	view := c.View
	op := node.Operation{Name: tokenOperation, Need: policy.Update, Action: pass.Sign, Further: func() []gate.Right {
		if c.View != view {
			choose()
		}
		return encryptRights(c, issuer, profile)
	}}
	err = s.useIssuer(c, op, issuer, func(a *gate.Admission, i *issuerView, u *keyring.Use) error {
		a.Record.Profile = profile
		a.Note("grant_type", req.GrantType)
		if refused != nil {
			return refused
		}
		c.Require(func(now *node.Call) error {
			if current := now.View.Grants.Client(issuer, client.Name); current == nil || current.Updated != client.Updated {
				return errs.ChangedMeanwhile("client", client.Name)
			}
			return maySign(now, issuer, profile)
		})
		w, err := s.newMinter(c, a, i, u, profile, callerFacts(c, i))
		if err != nil {
			return err
		}
		defer w.encrypter.close()
		var token SignResult
		err = w.mintOne(a, sign, &token)
		out = wire.TokenResponse{AccessToken: wire.SecretOf(string(token.Token)), TokenType: "Bearer", ExpiresIn: token.Expires.Unix() - w.facts.Now, Scope: req.Scope}
		return oauthRefusal(err, errs.UnauthorizedClient)
	})
	return out, err
}

// chooseProfile returns the first of the client's profiles that allows the request's audience, scope
// and subject, if the client may sign with it. Errors: errs.InvalidTarget, errs.InvalidScope,
// errs.UnauthorizedClient.
func chooseProfile(c *node.Call, client *stored.Client, req *SignRequest) (string, error) {
	i, err := findIssuer(c.View, client.Issuer)
	if err != nil {
		return "", err
	}
	refusal, scope, forUsers := errs.UnauthorizedClient, "", ""
	for _, name := range client.Profiles {
		p := i.profiles[name]
		if p == nil {
			continue
		}
		rules, err := p.rules()
		if err != nil {
			return "", err
		}
		if _, err := rules.Audience(req.Audience); err != nil {
			refusal = errs.InvalidTarget
		} else if scope = profile.FirstUngranted(req.Scope, rules); scope == "" {
			if rules.MatchesSubject(client.Name) {
				return name, maySign(c, i.Name, name)
			}
			forUsers = cmp.Or(forUsers, name)
		}
	}
	switch {
	case forUsers != "":
		return "", errs.Errorf(errs.UnauthorizedClient, "the token's sub is the client's name, %s, which the subject pattern of the profile %s refuses: widen the pattern, or give the client another profile", client.Name, forUsers)
	case scope != "":
		return "", errs.Errorf(errs.InvalidScope, "no profile of the client for this resource grants the scope %s", quoteTarget(scope))
	case refusal == errs.UnauthorizedClient:
		return "", errs.Errorf(refusal, "all profiles of the client %s were deleted", client.Name)
	case req.Audience == nil:
		return "", errs.Errorf(refusal, "the parameter 'resource' is missing, and no profile of the client has exactly one audience")
	}
	return "", errs.Errorf(refusal, "no profile of the client has the audience %s", quoteTarget(req.Audience[0]))
}

func maySign(c *node.Call, issuer, profile string) error {
	path := signPath(issuer, profile)
	if !c.Caller.Allow(path, policy.Update) {
		return errs.Errorf(errs.UnauthorizedClient, "client_credentials needs a policy of the application that grants update on %s", path)
	}
	if _, unmet := c.Caller.UnmetWrapping(path, policy.Update, 0); unmet {
		return errs.Errorf(errs.UnauthorizedClient, "a policy of the application requires wrapping on %s, which client_credentials cannot do", path)
	}
	return nil
}
