package jwt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// An explanation is made after the verdict, from the same view of the state, and changes nothing.
// It therefore cannot affect the verdict or the audit record. No message quotes the token or the
// request.

const badSignatureHint = "the signature does not match: the token was changed, or another key signed it"

func passed(name wire.JWTCheckName, message string) wire.JWTCheck {
	return wire.JWTCheck{Name: name, Result: wire.JWTPassed, Message: message}
}

func failed(name wire.JWTCheckName, reason jose.Reason, message string) wire.JWTCheck {
	return wire.JWTCheck{Name: name, Result: wire.JWTFailed, Reason: wire.JWTReason(reason), Message: message}
}

func notChecked(name wire.JWTCheckName, message string) wire.JWTCheck {
	return wire.JWTCheck{Name: name, Result: wire.JWTNotChecked, Message: message}
}

// explainSigned lists every check of a compact JWS or opaque token, whose verdict is in t.
func (w *verifier) explainSigned(text string, t *checkedToken) []wire.JWTCheck {
	switch {
	case t.verified && t.opaque:
		return w.explainVerified(t, passed(wire.JWTCheckForm, "the token is opaque, with a well-formed signed JWT inside"), "the token opens, and a key of this issuer signed its content")
	case t.verified:
		return w.explainVerified(t, passed(wire.JWTCheckForm, "the token is a well-formed signed JWT"), "a key of this issuer signed the token")
	case t.foreign != nil && t.reason != jose.ReasonMalformed:
		return explainUnverified(t.reason, explainForeignKey(t))
	case t.opaque && t.token == nil && t.reason == jose.ReasonMalformed:
		return explainUnverified(t.reason, credential.ErrOpaqueForm.Error())
	case t.opaque && t.token == nil:
		return explainUnverified(t.reason, credential.ErrOpaqueKey.Error())
	}
	var why string
	switch t.reason {
	case jose.ReasonMalformed:
		if t.token != nil { // the signature is valid, so the claims may be described
			_, err := jose.ParseClaims(t.token.Payload)
			return withRestUnchecked(failed(wire.JWTCheckForm, t.reason, fmt.Sprint(err)), passed(wire.JWTCheckSignature, "a key of this issuer signed the token"))
		}
		_, err := jose.Parse(text)
		why = "this is not a well-formed signed token: " + malformedDetail(err)
	case jose.ReasonUnknownKey: // one message, because suspended, destroyed and unknown keys must look alike
		why = "the token names no key that this issuer accepts: it may be from another issuer, or its key is suspended or destroyed"
	case jose.ReasonBadSignature:
		why = badSignatureHint
		fits := func(v *keystate.KeyVersion) bool { return w.issuer.algOf(v).Check(&t.token.Header) == nil }
		if t.version != nil && !fits(t.version) {
			why = "the token's alg is not the algorithm of the key that it names"
		} else if t.version == nil && !slices.ContainsFunc(w.issuer.imported, fits) {
			why = "the token has no kid, and its alg is not the algorithm of any imported key"
		}
	}
	return explainUnverified(t.reason, why)
}

// explainNested lists every check of a compact JWE, whose verdict is in t. Until the inner
// signature is verified, the list depends only on the reason and on the JWE's public parts. It must
// not tell a failed decryption from a wrong inner signature, which would be a decryption oracle.
func (w *verifier) explainNested(text string, t *checkedToken) []wire.JWTCheck {
	if t.verified {
		form := passed(wire.JWTCheckForm, "the token is a well-formed encrypted JWT with a signed one inside")
		if t.reason == jose.ReasonMalformed {
			form = failed(wire.JWTCheckForm, t.reason, "a claim in the header of the encrypted token is missing or different in the signed token")
		}
		return w.explainVerified(t, form, "the token decrypts, and a key of this issuer signed its content")
	}
	var why string
	switch t.reason {
	case jose.ReasonMalformed:
		why = "this is not an encrypted token with cty JWT and a well-formed signed token inside"
		if _, err := jose.ParseEncrypted(text); err != nil {
			why = "this is not a well-formed encrypted token: " + malformedDetail(err)
		}
	case jose.ReasonUnknownKey:
		why = "no profile of this issuer has a key that decrypts the token, or its content names no key that this issuer accepts"
	case jose.ReasonBadSignature:
		why = "the token does not decrypt with the key that it names, or this issuer did not sign its content"
	}
	return explainUnverified(t.reason, why)
}

func malformedDetail(err error) string {
	return strings.TrimPrefix(fmt.Sprint(err), jose.ErrMalformed.Error()+": ")
}

// explainUnverified lists the checks of a token that was refused before its signature was accepted.
// It has no access to the token or the state, so it can reveal neither.
func explainUnverified(reason jose.Reason, why string) []wire.JWTCheck {
	switch reason {
	case jose.ReasonMalformed:
		return withRestUnchecked(failed(wire.JWTCheckForm, reason, why))
	case jose.ReasonWrongType:
		return withRestUnchecked(failed(wire.JWTCheckType, reason, "this is a refresh token or an authorization code, which only the token endpoint accepts"))
	case jose.ReasonKeyCompromised:
		why = "the token has no kid, and its secret is also a compromised version of the issuer's key"
	}
	return withRestUnchecked(
		passed(wire.JWTCheckForm, "the token's structure and header are well-formed; its claims are read only if the signature is valid"),
		failed(wire.JWTCheckSignature, reason, why),
	)
}

// withRestUnchecked lists the given checks in their places, and all others as not checked.
func withRestUnchecked(done ...wire.JWTCheck) []wire.JWTCheck {
	var checks []wire.JWTCheck
	for _, name := range [...]wire.JWTCheckName{
		wire.JWTCheckForm, wire.JWTCheckSignature, wire.JWTCheckType, wire.JWTCheckIssuer, wire.JWTCheckAudience, wire.JWTCheckTime,
		wire.JWTCheckProfile, wire.JWTCheckRevoked, wire.JWTCheckSingleUse, wire.JWTCheckKey, wire.JWTCheckScopes,
	} {
		check := notChecked(name, "only a well-formed token with a valid signature gets this check")
		if at := slices.IndexFunc(done, func(c wire.JWTCheck) bool { return c.Name == name }); at >= 0 {
			check = done[at]
		}
		checks = append(checks, check)
	}
	return checks
}

// explainVerified lists the checks of a token with a valid signature, in the order of checkClaims.
func (w *verifier) explainVerified(t *checkedToken, form wire.JWTCheck, signed string) []wire.JWTCheck {
	facts := w.issuer.revocationFactsOf(w.c.View, t.claims)
	stateChecks := []wire.JWTCheck{explainRevoked(facts), w.explainSingleUse(t, facts)}
	if t.reason == jose.ReasonReplayed && stateChecks[0].Result == wire.JWTFailed {
		slices.Reverse(stateChecks) // a use counts before a revoked-before time; see revocationFacts.reason
	}
	checks := slices.Concat(
		[]wire.JWTCheck{form, passed(wire.JWTCheckSignature, signed), w.explainType(t), w.explainIssuer(t), w.explainAudience(t), w.explainTime(t), w.explainProfile(t)},
		stateChecks,
		[]wire.JWTCheck{explainKey(t)},
		w.explainProof(t),
		[]wire.JWTCheck{w.explainScopes(t)},
	)
	if t.reason != jose.ReasonNone && !slices.ContainsFunc(checks, func(c wire.JWTCheck) bool { return c.Result == wire.JWTFailed }) {
		// consumeUse refused the token on a newer state than this request's view.
		late := lateRefusal(t.reason)
		checks[slices.IndexFunc(checks, func(c wire.JWTCheck) bool { return c.Name == late.Name })] = late
	}
	return checks
}

func lateRefusal(reason jose.Reason) wire.JWTCheck {
	switch reason {
	case jose.ReasonExpired:
		return failed(wire.JWTCheckTime, reason, "the token expired during this request")
	case jose.ReasonRevoked:
		return failed(wire.JWTCheckRevoked, reason, "the token was revoked during this request")
	}
	return failed(wire.JWTCheckSingleUse, reason, "another request used the token up first")
}

func (w *verifier) explainType(t *checkedToken) wire.JWTCheck {
	switch {
	case t.isIDToken():
		return failed(wire.JWTCheckType, jose.ReasonWrongType, idTokenHint)
	case w.typs == nil:
		return notChecked(wire.JWTCheckType, "the request requires no typ and no profile")
	case !w.typeMatches(t.token.Header.Typ):
		return failed(wire.JWTCheckType, jose.ReasonWrongType, "the token's typ is not the one that the request or its profile requires")
	}
	return passed(wire.JWTCheckType, "the token has the required typ")
}

func (w *verifier) explainIssuer(t *checkedToken) wire.JWTCheck {
	if reason := t.claims.CheckIssuer(&w.required); reason != jose.ReasonNone {
		return failed(wire.JWTCheckIssuer, reason, "the token's iss is not this issuer's URL")
	}
	return passed(wire.JWTCheckIssuer, "the token's iss is this issuer's URL")
}

func (w *verifier) explainAudience(t *checkedToken) wire.JWTCheck {
	if w.required.Audience == "" {
		return notChecked(wire.JWTCheckAudience, "the request requires no audience")
	}
	if reason := t.claims.CheckAudience(&w.required); reason != jose.ReasonNone {
		return failed(wire.JWTCheckAudience, reason, "the token's "+t.audienceClaim()+" does not contain the required audience")
	}
	return passed(wire.JWTCheckAudience, "the token's "+t.audienceClaim()+" contains the required audience")
}

func (w *verifier) explainTime(t *checkedToken) wire.JWTCheck {
	anyAge := w.required
	anyAge.MaxAge = 0
	leeway := fmt.Sprintf("allowing for a leeway of %ds", w.required.Leeway)
	switch reason := t.claims.CheckTime(&w.required); {
	case reason == jose.ReasonNone:
		return passed(wire.JWTCheckTime, "the token is within its validity period, "+leeway)
	case reason == jose.ReasonNotYetValid:
		return failed(wire.JWTCheckTime, reason, "the token's nbf or iat is in the future, even "+leeway)
	case t.claims.CheckTime(&anyAge) != reason:
		return failed(wire.JWTCheckTime, reason, "the token is older than max_age, or has no iat")
	default:
		return failed(wire.JWTCheckTime, reason, "the token has expired, even "+leeway)
	}
}

func (w *verifier) explainProfile(t *checkedToken) wire.JWTCheck {
	switch why := t.brokenForeignRule(w.required.Now); {
	case why != "":
		return failed(wire.JWTCheckProfile, jose.ReasonWrongType, why)
	case t.foreign != nil:
		return passed(wire.JWTCheckProfile, "the token's claims and lifetime fit the foreign issuer's rules")
	case w.rules == nil:
		return notChecked(wire.JWTCheckProfile, "the request requires no profile")
	case !w.rules.Fits(t.claims):
		return failed(wire.JWTCheckProfile, jose.ReasonWrongType, "the token's audience, subject, scopes or forced claims do not fit the required profile")
	}
	return passed(wire.JWTCheckProfile, "the token's claims fit the required profile")
}

func explainRevoked(facts revocationFacts) wire.JWTCheck {
	var why string
	switch {
	case facts.tokenRevoked:
		why = "this token was revoked"
	case facts.predatesRevocation:
		why = "the tokens of its subject or client were revoked after it was issued"
	case facts.predatesReset:
		why = "the token was issued before the cluster's time was reset"
	case facts.applicationBlocked:
		why = "the token's application is blocked"
	default:
		return passed(wire.JWTCheckRevoked, "no revocation applies to the token, its subject or its client")
	}
	return failed(wire.JWTCheckRevoked, jose.ReasonRevoked, why)
}

func (w *verifier) explainSingleUse(t *checkedToken, facts revocationFacts) wire.JWTCheck {
	switch {
	case w.singleUse && t.reason == jose.ReasonNone:
		return passed(wire.JWTCheckSingleUse, "this request used the token up")
	case facts.used:
		return failed(wire.JWTCheckSingleUse, jose.ReasonReplayed, "an earlier request with single_use used the token up")
	case facts.tokenRevoked: // a token has one entry in the state, which is a revocation or a use
		return notChecked(wire.JWTCheckSingleUse, "the uses of a revoked token are not tracked")
	}
	return passed(wire.JWTCheckSingleUse, "the token is not used up, and this request did not use it up")
}

func explainKey(t *checkedToken) wire.JWTCheck {
	if t.foreign != nil && !t.compromised() {
		return notChecked(wire.JWTCheckKey, "a foreign issuer withdraws a compromised key itself")
	}
	if t.compromised() {
		return failed(wire.JWTCheckKey, jose.ReasonKeyCompromised, "the key that signed the token is compromised, so anybody may have made it")
	}
	return passed(wire.JWTCheckKey, "the key that signed the token is not marked as compromised")
}

func (w *verifier) explainScopes(t *checkedToken) wire.JWTCheck {
	switch {
	case strings.Trim(w.required.Scope, " ") == "":
		return notChecked(wire.JWTCheckScopes, "the request requires no scope")
	case !t.claims.HasScope(w.required.Scope):
		return failed(wire.JWTCheckScopes, jose.ReasonInsufficientScope, "the token lacks a required scope")
	}
	return passed(wire.JWTCheckScopes, "the token has every required scope")
}

// explainForeignKey says why a foreign token has the reason unknown_key or bad_signature.
func explainForeignKey(t *checkedToken) string {
	switch {
	case !keysource.Lists(t.foreign.Rules.Algs, string(t.token.Header.Alg)):
		return "the token's alg is not one of the foreign issuer's algs"
	case t.reason == jose.ReasonUnknownKey:
		return "the foreign issuer publishes no key for the token's kid and alg; " +
			"this node fetches its keys at most once every 30 seconds"
	}
	return badSignatureHint
}

// explainProof returns the check of a bound token's holder, and none for another token.
func (w *verifier) explainProof(t *checkedToken) []wire.JWTCheck {
	switch {
	case t.boundKey() == "":
		return nil
	case w.allowBound:
		return []wire.JWTCheck{notChecked(wire.JWTCheckProof, "the token is bound to the key in its claim cnf: accept it only with a DPoP proof of that key")}
	}
	return []wire.JWTCheck{failed(wire.JWTCheckProof, jose.ReasonBadProof, boundHint)}
}
