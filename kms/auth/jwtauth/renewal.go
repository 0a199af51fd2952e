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
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxKeptClaims limits the names and values of the claims that a token keeps, in bytes.
const maxKeptClaims = 16 << 10

// proof is what a service token keeps of its login, as JSON in authstate.Token.Proof. It has no
// signature, so nobody can log in with it. Later releases may add fields, which this one ignores.
type proof struct {
	Client string `json:"o,omitempty"` // oidc_client_id, if a person logged in through the provider
	Keys   string `json:"k"`           // digest of authstate.JWTConfig.KeySources
	Signer signer `json:"s"`
	Rule   string `json:"r"` // digest of the role's bindings
	access.LoginProof
}

// signer identifies the key that signed the JWT or ID token of a login.
type signer struct {
	Key []byte `json:"k"` // SPKI DER
	Alg string `json:"a"`
}

func digestOf(values ...any) string {
	text, _ := json.Marshal(values, jsontext.AllowInvalidUTF8(true)) // cannot fail for strings, bytes and booleans
	return digest(string(text))
}

func ruleDigest(r *authstate.JWTRule) string {
	if r.AudienceClaim != "" { // without it, the digest must stay as it is in stored proofs
		return digestOf(r.Audiences, r.Subject, r.Claims, r.Glob, r.AudienceClaim)
	}
	return digestOf(r.Audiences, r.Subject, r.Claims, r.Glob)
}

// proof encodes the proof of a successful login. It keeps all claims, because the role may later bind one
// that it ignores now. A JWT without a jti is revoked by the hash of its payload, so the payload is kept byte
// for byte, unless it is too large or userinfo may have added claims.
func (v *verification) proof() []byte {
	payload := v.token.Payload
	if v.role.OIDC || len(payload) > maxKeptClaims {
		payload = v.claims.smallest(maxKeptClaims)
	}
	config := v.config
	p := proof{
		Keys:       digestOf(config.KeySources()),
		Signer:     signer{v.signer, string(v.token.Header.Alg)},
		Rule:       ruleDigest(v.role),
		LoginProof: v.loginProof(payload),
	}
	if v.role.OIDC {
		p.Client = config.ClientID
	}
	text, _ := json.Marshal(p) // parseClaims has checked that the claims are UTF-8
	return text
}

// smallest returns the claims as a JSON object. If their names and values have more than room bytes, it leaves
// out the largest.
func (c claims) smallest(room int) []byte {
	size := func(name string) int { return len(name) + len(c[name]) }
	bySize := func(a, b string) int { return cmp.Or(size(a)-size(b), cmp.Compare(a, b)) }
	kept := claims{}
	for _, name := range slices.SortedFunc(maps.Keys(c), bySize) {
		if room -= size(name); room >= 0 {
			kept[name] = c[name]
		}
	}
	object, _ := json.Marshal(kept) // parseClaims has checked the values
	return object
}

func errNoLongerAccepted(rule string) error {
	return errs.Errorf(errs.TokenNotRenewable, "the JWT that you logged in with is no longer accepted: it fails the "+
		"rule %q; log in again", rule)
}

// CheckRenewal implements auth.Renewer. The mount must still trust the issuer of the login, the role must
// still admit its claims, and Signet must not have revoked it. The JWT may have expired since, and the provider
// is not asked about the person. The error is errs.Busy if the mount has a new source of keys that cannot be reached.
//
// A token without a proof passes. The write that narrows its role or mount makes it non-renewable instead;
// see authstate.PutExternalRole.EndUnproven.
func (s *Service) CheckRenewal(ctx context.Context, c *node.Call, m *mounts.Mount, t *authstate.Token) error {
	a := &external.Attempt{Call: c, Mount: m, Config: c.View.ExternalConfig(m)}
	a.Role = c.View.ExternalRole(m.RoleName(t.Meta[authstate.LoginRole]))
	switch {
	case a.Role.Closed:
		return errNoLongerAccepted("closed")
	case len(t.Proof) == 0:
		return nil
	}
	var p proof
	unreadable := json.Unmarshal(t.Proof.Reveal(), &p)
	kept, err := parseClaims([]byte(p.Claims))
	if a.Config == nil || unreadable != nil || err != nil {
		return errs.Errorf(errs.TokenNotRenewable, "the token can't be renewed because the claims from its login "+
			"cannot be checked; log in again")
	}
	config := a.Config.JWT.For(kept.text("iss"))
	switch {
	case config == nil || p.Issuer != config.IssuerName():
		return errNoLongerAccepted("bound_issuer")
	case a.Role.JWT.OIDC != (p.Client != ""):
		return errNoLongerAccepted("role_type")
	case a.Role.JWT.OIDC && p.Client != a.Config.JWT.ClientID:
		return errNoLongerAccepted("oidc_client_id")
	}
	// Unchanged bindings need no check, so a claim that was too large to keep matters only after a change.
	if rule := a.Role.JWT; p.Rule != ruleDigest(rule) {
		v := &verification{Attempt: a, role: rule, rule: s.rules.Get(rule, compile), claims: kept}
		v.checkSubject()
		v.checkAudience()
		if v.checkBoundClaims(); a.Failed() {
			return errNoLongerAccepted(a.FailedRule())
		}
	}
	// The other reasons to reject a login, such as a key that was destroyed on schedule, withdraw nobody's access.
	cred := jwt.Credential{Token: &jose.Token{Payload: []byte(p.Claims)}, Signer: p.Signer.Key}
	if reason, _ := jwt.CheckLogin(c, cred); reason == jose.ReasonRevoked || reason == jose.ReasonKeyCompromised {
		return errNoLongerAccepted(string(reason))
	}
	return s.checkSigner(ctx, a.Config.JWT, kept.text("iss"), &p)
}

// checkSigner requires that the mount still accepts the login's algorithm. If an operator has changed the mount's
// keys or key URLs since, it must also still have the login's key. An issuer that merely rotates its keys ends no renewals.
func (s *Service) checkSigner(ctx context.Context, config *authstate.JWTConfig, iss string, p *proof) error {
	if len(config.Algs) != 0 && !keysource.Lists(config.Algs, p.Signer.Alg) {
		return errNoLongerAccepted("jwt_supported_algs")
	}
	if p.Keys == digestOf(config.For(iss).KeySources()) {
		return nil
	}
	i := s.Issuers.Get(config)
	has, err := false, i.Err
	if err == nil {
		has, err = i.Keys.For(iss).Has(ctx, p.Signer.Key)
	}
	switch {
	case err != nil:
		return errs.Errorf(errs.Busy, "the issuer's keys could not be fetched from their new source; the token keeps its TTL, so try again shortly")
	case !has:
		return errNoLongerAccepted("signature")
	}
	return nil
}
