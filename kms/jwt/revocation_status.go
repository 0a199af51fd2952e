package jwt

import (
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// entryOf returns the ID under which a token's revocation or single use is stored. The ID is
// derived from the jti. A token signed outside Signet may lack a jti, and is then identified by its
// payload.
func (i *IssuerView) entryOf(claims *jose.Claims) revocation.ID {
	key := &i.issued
	if i.foreign != nil {
		key = i.foreign.keyOf(claims.Issuer) // the caller has checked the iss
	}
	if claims.JTI != "" {
		return key.Token(claims.JTI)
	}
	return key.Payload(claims.Raw)
}

// revocationFacts is what the state says about a correctly signed token. Verification, its final check, its
// explanation, and logins all decide from these facts, so they can't disagree about what is revoked.
type revocationFacts struct {
	tokenRevoked       bool // the token itself was revoked
	predatesRevocation bool // it was issued before its subject, its application, or its grant was revoked
	predatesReset      bool // it was issued before the cluster's time was reset
	applicationBlocked bool
	used               bool // a single-use verification has used it up
}

// revocationFactsOf looks up a correctly signed token. This node's state is enough, because a revocation returns only
// after every node has applied it or lost its lease (invariant 6: no node responds from a state that may be stale).
func (i *IssuerView) revocationFactsOf(v *replica.View, claims *jose.Claims) revocationFacts {
	found := i.revocationStatus(v, &revocation.Claims{
		JTI:         claims.JTI,
		Payload:     claims.Raw,
		Subject:     claims.Subject,
		Application: claims.ClientID,
	})

	return revocationFacts{
		tokenRevoked:       found.Revoked,
		predatesRevocation: i.issuedBefore(v.State, claims, found.RevokedBefore),
		predatesReset:      i.predatesReset(v.State, claims),
		applicationBlocked: i.applicationBlocked(v, claims.ClientID),
		used:               found.Spent,
	}
}

// payloadRevoked reports whether the token whose payload has this SHA-256 hash was revoked. It is false without a hash.
func (i *IssuerView) payloadRevoked(v *replica.View, digest []byte) bool {
	return len(digest) != 0 && i.revocationStatus(v, &revocation.Claims{PayloadDigest: digest}).Revoked
}

// revoked decides whether the token is revoked in any way, whether or not it has been used (invariant 11: anything
// that was revoked stays that way).
func (f revocationFacts) revoked() bool {
	return f.tokenRevoked || f.predatesRevocation || f.predatesReset || f.applicationBlocked
}

// reason returns the reason that verification reports, or ReasonNone. A used token is still reported as replayed
// after its subject or application is revoked, so call revoked to find out about a revocation.
func (f revocationFacts) reason() jose.Reason {
	switch {
	case f.applicationBlocked, f.predatesReset, f.tokenRevoked:
		return jose.ReasonRevoked
	case f.used:
		return jose.ReasonReplayed
	case f.predatesRevocation:
		return jose.ReasonRevoked
	}
	return jose.ReasonNone
}

// applicationBlocked reports whether a token's client_id names a blocked application. The clients of a foreign issuer
// aren't Signet's applications.
func (i *IssuerView) applicationBlocked(v *replica.View, clientID string) bool {
	if clientID == "" || i.foreign != nil {
		return false
	}
	app := v.Application(clientID)
	return app != nil && app.Blocked != 0
}

// revocationStatus looks up the revocations that apply to one of the issuer's tokens, including those that an
// earlier issuer with the same iss stored.
func (i *IssuerView) revocationStatus(v *replica.View, claims *revocation.Claims) revocation.Status {
	found := v.RevocationStatus(&i.issued, claims)

	// An imported key may have signed tokens for an application that was deleted before this issuer was created.
	if len(i.imported) != 0 {
		found.RevokedBefore = max(found.RevokedBefore, v.ApplicationDeleted(claims.Application))
	}

	for n := range i.alsoIssued {
		other := v.RevocationStatus(&i.alsoIssued[n], claims)
		found.Revoked = found.Revoked || other.Revoked
		found.Spent = found.Spent || other.Spent
		found.RevokedBefore = max(found.RevokedBefore, other.RevokedBefore)
	}
	return found
}

// RevokedBefore returns the earliest time of issue still accepted for a subject and an application, in Unix
// seconds of replicated time, or 0 if there is no limit.
func (i *IssuerView) RevokedBefore(v *replica.View, subject, clientID string) int64 {
	return i.revocationStatus(v, &revocation.Claims{Subject: subject, Application: clientID}).RevokedBefore
}
