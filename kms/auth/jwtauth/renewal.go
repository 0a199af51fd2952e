package jwtauth

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxKeptClaims limits the names and values of the claims that a token keeps, in bytes.
const maxKeptClaims = 16 << 10

// proof is what a service token keeps of its login, as JSON in authstate.Token.Proof. It has no
// signature, so nobody can log in with it. Later releases may add fields, which this one ignores.
type proof struct {
	Issuer string `json:"i"`           // authstate.JWTConfig.IssuerName
	Client string `json:"o,omitempty"` // oidc_client_id, if a person logged in through the provider
	Keys   string `json:"k"`           // digest of the settings that said which signatures count
	Signer signer `json:"s,omitzero"`
	Rule   string `json:"r"` // digest of the role's bindings
	Claims claims `json:"c"`
}

// signer identifies the key that signed the JWT of a login. It is empty for a person's login.
type signer struct {
	Thumbprint string `json:"t"`
	Alg        string `json:"a"`
}

func digestOf(values ...any) string {
	text, _ := json.Marshal(values, jsontext.AllowInvalidUTF8(true)) // cannot fail for strings, bytes and booleans
	return digest(string(text))
}

func keysDigest(config *authstate.JWTConfig) string {
	return digestOf(config.KeySources(), slices.Sorted(slices.Values(config.Algs)))
}

func ruleDigest(r *authstate.JWTRule) string {
	return digestOf(r.Audiences, r.Subject, r.Claims, r.Glob)
}

// signerOf identifies the key of a JWT that has just been verified under config.
func (s *Service) signerOf(config *authstate.JWTConfig, text string) signer {
	token, err := jose.Parse(text)
	if i := s.Issuers.Get(config); err == nil && i.Err == nil {
		return signer{i.Keys.SignerOf(token), string(token.Header.Alg)}
	}
	return signer{}
}

// proof encodes the proof of a successful login. It keeps all claims, because the role may later bind one
// that it ignores now. If they exceed maxKeptClaims, it leaves out the largest.
func (v *verification) proof(by signer) []byte {
	config := v.Config.JWT
	p := proof{Issuer: config.IssuerName(), Keys: keysDigest(config), Signer: by, Rule: ruleDigest(v.role), Claims: claims{}}
	if v.role.OIDC {
		p.Client = config.ClientID
	}
	size := func(name string) int { return len(name) + len(v.claims[name]) }
	room := maxKeptClaims
	for _, name := range slices.SortedFunc(maps.Keys(v.claims), func(a, b string) int { return cmp.Or(size(a)-size(b), cmp.Compare(a, b)) }) {
		if room -= size(name); room >= 0 {
			p.Claims[name] = v.claims[name]
		}
	}
	text, _ := json.Marshal(p) // parseClaims has checked the claims
	return text
}

func errNoLongerAccepted(rule string) error {
	return errs.Errorf(errs.TokenNotRenewable, "the JWT of the login is no longer accepted: it fails the rule %q; log in again", rule)
}

// CheckRenewal implements auth.Renewer. The mount must still trust the issuer of the login, and the role
// must still admit its claims. The JWT may have expired since, and the provider is not asked about the
// person. The error is errs.Busy if the mount has a new source of keys that cannot be reached.
//
// A token without a proof passes. The write that narrows its role or mount makes it non-renewable instead;
// see authstate.PutExternalRole.EndUnproven.
func (s *Service) CheckRenewal(ctx context.Context, c *node.Call, m *mounts.Mount, t *authstate.Token) error {
	a := &external.Attempt{Call: c, Mount: m, Config: c.View.ExternalConfig(m)}
	a.Role = c.View.ExternalRole(m.RoleName(t.Meta[authstate.LoginRole]))
	var p proof
	switch {
	case a.Role.Closed:
		return errNoLongerAccepted("closed")
	case len(t.Proof) == 0:
		return nil
	case a.Config == nil || json.Unmarshal(t.Proof, &p) != nil:
		return errs.Errorf(errs.TokenNotRenewable, "the claims of the login cannot be checked; log in again")
	case p.Issuer != a.Config.JWT.IssuerName():
		return errNoLongerAccepted("bound_issuer")
	case a.Role.JWT.OIDC != (p.Client != ""):
		return errNoLongerAccepted("role_type")
	case a.Role.JWT.OIDC && p.Client != a.Config.JWT.ClientID:
		return errNoLongerAccepted("oidc_client_id")
	}
	// Unchanged bindings need no check, so a claim that was too large to keep matters only after a change.
	if rule := a.Role.JWT; p.Rule != ruleDigest(rule) {
		v := &verification{Attempt: a, role: rule, rule: s.rules.Get(rule, compile), claims: p.Claims}
		v.checkSubject()
		v.checkAudience()
		if v.checkBoundClaims(); a.Failed() {
			return errNoLongerAccepted(a.FailedRule())
		}
	}
	return s.checkSigner(ctx, a.Config.JWT, &p)
}

// checkSigner requires that the mount still accepts the login's key, if an operator has changed its keys or
// algorithms since. An issuer that merely rotates its keys ends no renewals.
func (s *Service) checkSigner(ctx context.Context, config *authstate.JWTConfig, p *proof) error {
	if p.Keys == keysDigest(config) {
		return nil
	}
	if len(config.Algs) != 0 && !slices.Contains(config.Algs, p.Signer.Alg) {
		return errNoLongerAccepted("jwt_supported_algs")
	}
	i := s.Issuers.Get(config)
	has, err := false, i.Err
	if err == nil {
		has, err = i.Keys.Has(ctx, p.Signer.Thumbprint)
	}
	switch {
	case err != nil:
		return errs.Errorf(errs.Busy, "the issuer's keys could not be fetched from their new source; the token keeps its TTL, so try again shortly")
	case !has:
		return errNoLongerAccepted("signature")
	}
	return nil
}
