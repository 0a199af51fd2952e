package jwt

import (
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/node"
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

// revoked decides whether a correctly signed token is revoked or used up. A token can be revoked individually, by
// subject, or by application. This node's state is enough, because a revocation returns only after every node has
// applied it or lost its lease (invariant 6).
func (i *IssuerView) revoked(c *node.Call, claims *jose.Claims) jose.Reason {
	if i.applicationBlocked(c.View, claims.ClientID) || i.predatesReset(c.View.State, claims) {
		return jose.ReasonRevoked
	}

	found := i.revocationStatus(c.View, &revocation.Claims{
		JTI:         claims.JTI,
		Payload:     claims.Raw,
		Subject:     claims.Subject,
		Application: claims.ClientID,
	})
	switch {
	case found.Revoked:
		return jose.ReasonRevoked
	case found.Spent: // the token was already used up by a single-use verification
		return jose.ReasonReplayed
	case i.issuedBefore(c.View.State, claims, found.RevokedBefore):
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
