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

// revoked checks whether a correctly signed token is used up or revoked. A token can be revoked
// individually, by subject or by application. All lookups use this node's copy of the state.
func (i *IssuerView) revoked(c *node.Call, claims *jose.Claims) jose.Reason {
	if claims.ClientID != "" && i.foreign == nil {
		if app := c.View.Application(claims.ClientID); app != nil && app.Blocked != 0 {
			return jose.ReasonRevoked // an application's tokens count as revoked while it is blocked
		}
	}
	found := i.revocationStatus(c.View, &revocation.Claims{
		JTI: claims.JTI, Payload: claims.Raw, Subject: claims.Subject, Application: claims.ClientID,
	})
	switch {
	case found.Revoked:
		return jose.ReasonRevoked
	case found.Spent: // the token was already used up by a single-use verification
		return jose.ReasonReplayed
	case issuedBefore(claims, found.RevokedBefore):
		return jose.ReasonRevoked
	}
	return jose.ReasonNone
}

// issuedBefore reports whether a token predates a revoked-before time, given in Unix seconds. A
// time of 0 revokes nothing. A token without iat predates any nonzero time.
func issuedBefore(claims *jose.Claims, revokedBefore int64) bool {
	return revokedBefore != 0 && (!claims.IssuedAt.Set() || claims.IssuedAt.Unix() < revokedBefore)
}

// revocationStatus looks up the revocations that apply to one of the issuer's tokens, including those that an
// earlier issuer with the same iss stored.
func (i *IssuerView) revocationStatus(v *replica.View, claims *revocation.Claims) revocation.Status {
	found := v.RevocationStatus(&i.issued, claims)
	if len(i.imported) != 0 { // an imported key may have signed tokens for an application that was deleted before this issuer was created
		found.RevokedBefore = max(found.RevokedBefore, v.ApplicationDeleted(claims.Application))
	}
	for n := range i.alsoIssued {
		one := v.RevocationStatus(&i.alsoIssued[n], claims)
		found = revocation.Status{Revoked: found.Revoked || one.Revoked, Spent: found.Spent || one.Spent, RevokedBefore: max(found.RevokedBefore, one.RevokedBefore)}
	}
	return found
}

// RevokedBefore returns the earliest iat still accepted for a subject and an application, in Unix
// seconds, or 0 if there is no limit.
func (i *IssuerView) RevokedBefore(v *replica.View, subject, clientID string) int64 {
	return i.revocationStatus(v, &revocation.Claims{Subject: subject, Application: clientID}).RevokedBefore
}
