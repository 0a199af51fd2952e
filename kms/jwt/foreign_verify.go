package jwt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// batchKeyWait limits how long all the tokens of a batch wait for a foreign issuer's keys. Other large
// requests may be queued behind it.
const batchKeyWait = 2 * time.Second

// foreignView is the part of an IssuerView that only a foreign issuer has.
type foreignView struct {
	*issuerstate.Foreign
	issued []revocation.Key // for each of Rules.URLs
}

// viewOfForeign returns f as an issuer without a key or profiles, for the verifier and the revoker. Its tokens
// are looked up under every iss, so that adding one leaves a subject revoked. They are also looked up where an
// issuer of Signet with that iss would have stored its revocations.
func viewOfForeign(v *replica.View, f *issuerstate.Foreign) *IssuerView {
	keys := foreignRevocationKeys(v.State, f.Rules.URLs...)
	others := slices.Clone(keys[1:])
	for _, url := range f.Rules.URLs {
		others = append(others, v.RevocationKey(url))
	}

	return &IssuerView{
		Issuer: &issuerstate.Issuer{
			Name:   f.Name,
			UUID:   f.UUID,
			URL:    f.Rules.URLs[0],
			Leeway: f.Rules.Leeway,
			Marks:  keystate.Marks{TTL: issuerstate.MaxForeignTTL},
		},
		foreign:    &foreignView{Foreign: f, issued: keys},
		issued:     keys[0],
		alsoIssued: others,
	}
}

// foreignRevocationKeys returns the key under which foreign issuers store the revocations of each iss.
func foreignRevocationKeys(st *state.State, urls ...string) (keys []revocation.Key) {
	f := issuerstate.Foreign{Rules: issuerstate.ForeignRules{URLs: urls}}
	for _, owner := range f.RevocationOwners() {
		keys = append(keys, st.RevocationKey(owner))
	}
	return keys
}

func checkOpen(f *issuerstate.Foreign) error {
	if f.Closed {
		return errs.Errorf(errs.BadRequest, "the foreign issuer %s was disabled by a restore; check its settings, "+
			"and enable it by writing them again with 'signet issuer foreign write'", f.Name)
	}
	return nil
}

// onlyForeign returns the error of an operation that a foreign issuer does not have.
func onlyForeign(base *errs.Error, name string) error {
	return errs.InField("issuer", errs.Errorf(base, "%s is a foreign issuer, which has no key, profiles, "+
		"or clients in Signet; you can use it only with jwt/verify, jwt/authorize, and jwt/revoke, "+
		"and read its settings at %s%[1]s", name, foreignPath))
}

// checkForeignSignature is [IssuerView.checkSignature] for a foreign issuer. It waits for the issuer's keys only
// if no cached key verifies the token. Errors: errs.IssuerUnavailable, errs.Busy, errs.ClientLeft.
func (s *Service) checkForeignSignature(
	ctx context.Context, keyWait *keysource.Budget, c *node.Call, f *foreignView, text string,
) (t checkedToken, _ jose.Reason, err error) {
	t = checkedToken{jwt: text, foreign: f}
	t.token, err = jose.Parse(text)
	if err != nil {
		return t, jose.ReasonMalformed, nil
	}

	keys := s.ForeignKeys.Get(f.Foreign)
	err = keys.Err
	if err == nil {
		t.foreignKey, err = keys.Keys.SignerWithin(ctx, keyWait, c.CPU(), t.token)
	}
	switch {
	case fairshare.Rejected(err):
		return t, "", err
	case errors.Is(err, keysource.ErrAlg), errors.Is(err, keysource.ErrSignature):
		return t, jose.ReasonBadSignature, nil
	case errors.Is(err, keysource.ErrUnknownKey):
		return t, jose.ReasonUnknownKey, nil
	case err != nil: // the cause may describe the node's network, so only a read of the issuer shows it
		return t, "", errs.Errorf(errs.IssuerUnavailable, "can't verify the token because this node cannot fetch "+
			"the keys of the foreign issuer %s; try again, and check keys_error at %s%[1]s", f.Name, foreignPath)
	}

	t.claims, err = parseForeignClaims(t.token.Payload)
	if err != nil {
		return t, jose.ReasonMalformed, nil
	}
	return t, jose.ReasonNone, nil
}

// parseForeignClaims is jose.ParseClaims, but takes the scopes from scp even if the jti looks like Signet's.
// With a client_id as well the token may be another Signet's, where callers can set scp as a custom claim.
func parseForeignClaims(payload []byte) (*jose.Claims, error) {
	claims, err := jose.ParseClaims(payload)
	if err != nil || claims.Scope != "" || claims.ClientID != "" {
		return claims, err
	}
	if scp := claimvalue.Find(payload, "/scp"); scp != nil {
		if alone, err := jose.ParseClaims(fmt.Appendf(nil, `{"exp":0,"scope":%s}`, scp)); err == nil {
			claims.Scope = alone.Scope
		}
	}
	return claims, nil
}

// authenticateForeign checks the signature of a foreign token. A foreign issuer may accept several values of iss and
// aud, so it also selects the ones that checkClaims will require of this token.
func (w *verifier) authenticateForeign(text string) (checkedToken, jose.Reason, error) {
	t, reason, err := w.s.checkForeignSignature(context.Background(), w.keyWait, w.c, w.issuer.foreign, text)
	if err != nil || reason != jose.ReasonNone {
		return t, reason, err
	}
	t.foreignKeyBad = w.c.View.KeyCompromised(t.foreignKey)

	rules := &t.foreign.Rules
	if rules.AudienceClaim != "" {
		t.claims.Audience = t.stringsAt(claimvalue.Pointer(rules.AudienceClaim))
	}

	w.required.Issuer = requiredIssuer(rules, t.claims)
	w.required.Audience = requiredAudience(rules, t.claims, w.audience)
	return t, jose.ReasonNone, nil
}

// requiredIssuer returns the token's iss if the rules accept it, and otherwise a value that the token fails to match.
func requiredIssuer(rules *issuerstate.ForeignRules, claims *jose.Claims) string {
	if slices.Contains(rules.URLs, claims.Issuer) {
		return claims.Issuer
	}
	return rules.URLs[0]
}

// requiredAudience returns a value that is in the token's aud only if the token has both one of the foreign issuer's
// audiences and the requested audience, if any. A request can therefore narrow the rules, but never widen them.
func requiredAudience(rules *issuerstate.ForeignRules, claims *jose.Claims, requested string) string {
	for _, accepted := range rules.Audiences {
		if slices.Contains(claims.Audience, accepted) {
			return cmp.Or(requested, accepted)
		}
	}
	return rules.Audiences[0]
}

// stringsAt returns the strings in the claim at a JSON pointer, which may be one string or an array.
func (t *checkedToken) stringsAt(pointer string) []string {
	var all []string
	for _, element := range claimvalue.Elements(t.find(pointer)) {
		if text, ok := claimvalue.String(element); ok {
			all = append(all, text)
		}
	}
	return all
}

// find returns the token's claim at a JSON pointer, or nil.
func (t *checkedToken) find(pointer string) jsontext.Value {
	return claimvalue.Find(t.claims.Raw, pointer)
}

// audienceClaim names the claim that holds the token's audience.
func (t *checkedToken) audienceClaim() string {
	if t.foreign == nil {
		return "aud"
	}
	return cmp.Or(t.foreign.Rules.AudienceClaim, "aud")
}

// noAudienceHint explains the rejection of a foreign token that has no audience.
func (t *checkedToken) noAudienceHint() string {
	if name := t.foreign.Rules.AudienceClaim; name != "" {
		return "the token lacks " + name + ", which is the foreign issuer's audience_claim: it may be an ID token"
	}
	return "the token has no aud; if the provider uses another claim, such as Amazon Cognito's client_id, " +
		"name it in the foreign issuer's audience_claim"
}

// brokenForeignRule says which of its issuer's rules a foreign token breaks, or returns "". now is in Unix seconds.
// The limits on the lifetime and on names ensure that a token can be revoked, and stays revoked (invariant 11).
func (t *checkedToken) brokenForeignRule(now int64) string {
	if t.foreign == nil {
		return ""
	}
	rules := &t.foreign.Rules
	claims := t.claims

	for _, rule := range rules.Claims {
		if why := t.brokenClaimRule(rule); why != "" {
			return why
		}
	}

	begins := cmp.Or(claims.NotBefore.Unix(), now+rules.Leeway)
	if claims.IssuedAt.Set() {
		begins = claims.IssuedAt.Unix()
	}
	if claims.Expires.Unix()-begins > rules.MaxTTL {
		return "the token's lifetime is longer than the foreign issuer's max_ttl"
	}

	if claims.KeyThumbprint() == "" && t.hasConfirmation() {
		return "the token's cnf binds it to something other than a DPoP key, such as a certificate, " +
			"which Signet cannot check"
	}

	longestName := max(len(claims.JTI), len(rules.Prefix)+len(claims.Subject))
	if longestName > MaxRevokedName {
		return fmt.Sprintf("the token's jti or subject is longer than %d bytes, so it could not be revoked",
			MaxRevokedName)
	}
	return ""
}

// brokenClaimRule returns "" if the token's claim has one of the rule's values, and otherwise says what is wrong.
func (t *checkedToken) brokenClaimRule(rule issuerstate.ClaimRule) string {
	claim := t.find(rule.Pointer)
	for _, element := range claimvalue.Elements(claim) {
		text, ok := claimvalue.Scalar(element)
		if ok && slices.Contains(rule.Values, text) {
			return ""
		}
	}

	if claim == nil {
		if why := claimvalue.WhyAbsent(rule.Pointer, t.find); why != "" {
			return "the token lacks the claim " + rule.Pointer + ": " + why
		}
	}
	return "the token's claim " + rule.Pointer +
		" is missing or has none of the foreign issuer's values: it may be an ID token"
}

// hasConfirmation reports whether the token has a cnf claim (RFC 7800), which binds a foreign token to a key.
func (t *checkedToken) hasConfirmation() bool { return claimvalue.Find(t.claims.Raw, "/cnf") != nil }

// withPrefix adds a foreign issuer's prefix to a sub or client_id. It returns the names in other tokens unchanged.
func (t *checkedToken) withPrefix(name string) string {
	if t.foreign == nil || name == "" {
		return name
	}
	return t.foreign.Rules.Prefix + name
}

// isIDToken reports whether the token endpoint made the token as an ID token. The form of a foreign jti means nothing.
func (t *checkedToken) isIDToken() bool { return t.foreign == nil && t.claims.Kind() == jose.IDToken }

// boundKey returns the thumbprint of the key that the token is bound to, or "".
func (t *checkedToken) boundKey() string {
	if t.foreign != nil {
		return t.claims.KeyThumbprint()
	}
	return boundKey(t.claims)
}
