package issuerstate

import (
	"math"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stored"
)

// A revocation entry is kept after its tokens expire, for IssuedLeeway plus IssuedMargin seconds. IssuedLeeway is the
// largest leeway an issuer can have, and IssuedMargin allows for clock skew.
const (
	IssuedLeeway = 60
	IssuedMargin = 5 * 60
)

// addSaturating returns at+by, or math.MaxInt64 on overflow.
func addSaturating(at, by int64) int64 {
	if at > math.MaxInt64-by {
		return math.MaxInt64
	}
	return at + by
}

func secondsToNanos(seconds int64) int64 {
	return min(seconds, math.MaxInt64/1_000_000_000) * 1_000_000_000
}

// retentionForToken returns when a JWT's revocation entry may be dropped, given the JWT's exp claim.
func retentionForToken(exp int64) uint32 {
	return revocation.CeilMinutes(secondsToNanos(exp + IssuedLeeway + IssuedMargin))
}

// lastAccepted returns the last time, in Unix nanoseconds, at which a token issued so far could be accepted. It
// considers the signing version and retired versions. It also considers imported versions, because the system they
// came from may still be signing with them.
func (tx *Txn) lastAccepted(i *Issuer) int64 {
	last := addSaturating(tx.Time, i.Lifetime(tx.Membership.Level, &keystate.KeyVersion{}))
	for _, v := range tx.VersionsOf(i.Mount, i.Name) {
		last = max(last, v.RemoveAt)
		if v.MayHaveSignedElsewhere() && v.State != keystate.Compromised && v.State != keystate.Destroyed {
			last = max(last, addSaturating(tx.Time, i.Lifetime(tx.Membership.Level, v)))
		}
	}
	return last
}

// retentionForIssuer returns the expiry of a revocation entry that must outlive all existing tokens of i.
func (tx *Txn) retentionForIssuer(i *Issuer) uint32 {
	return revocation.CeilMinutes(addSaturating(tx.lastAccepted(i), (IssuedLeeway+IssuedMargin)*1e9))
}

// RetentionForRevocation returns the expiry of a new revocation entry. While the issuer uses an imported key version, the
// result is at least maxRetention, because tokens signed elsewhere may outlive the TTL declared at import.
func (tx *Txn) RetentionForRevocation(i *Issuer) uint32 {
	until := tx.retentionForIssuer(i)
	for _, v := range tx.VersionsOf(i.Mount, i.Name) {
		inUse := v.State == keystate.Pending || v.State == keystate.Active || v.State == keystate.Suspended
		if v.MayHaveSignedElsewhere() && tx.AtLevel(feature.ImportedKeyRevocations) && inUse {
			return max(until, tx.maxRetention())
		}
	}
	return until
}

// maxRetention returns the expiry of a revocation entry for tokens whose lifetime is unknown.
func (tx *Txn) maxRetention() uint32 {
	return revocation.CeilMinutes(addSaturating(tx.Time, stored.Nanos(MaxFormerTTL)))
}

// extendRevokedBefore keeps subject and application revocations until the issuer's existing tokens have expired. It runs
// when a key is imported, because tokens signed before the import could otherwise outlive their revocation. An entry does
// not reveal its issuer, so the entries of all issuers are extended.
func (tx *Txn) extendRevokedBefore(i *Issuer) {
	tx.Revocations.ExtendRevokedBefore(tx.retentionForIssuer(i))
}

// ExtendRevokedBeforeForImports calls extendRevokedBefore for every issuer with an imported version. It runs on
// upgrade, because imports below feature level 2 did not extend revocation entries.
func (tx *Txn) ExtendRevokedBeforeForImports() {
	btree.Walk(tx.issuers.Root(), func(_ []byte, i *Issuer) bool {
		if slices.ContainsFunc(tx.VersionsOf(i.Mount, i.Name), func(v *keystate.KeyVersion) bool { return v.Imported }) {
			tx.extendRevokedBefore(i)
		}
		return false
	})
}

// IssuedBefore returns the first Unix second that is later than the iat of every token issued so
// far. An iat has whole seconds, so the current second must be covered too.
func (tx *Txn) IssuedBefore(dated int64) int64 { return max(tx.Time/1e9, dated) + 1 }

// RevokeApplicationJWTs revokes the JWTs issued to an application before the given Unix time in
// seconds. It covers deleted issuers too, since they can be undeleted.
func (tx *Txn) RevokeApplicationJWTs(name string, before int64) {
	for _, i := range btree.Values(tx.IssuerTree, nil) {
		if i.Outbound {
			continue
		}
		key := tx.RevocationKey(i.RevocationOwner())
		id := key.Application(name)
		tx.Revocations.Put(&id, tx.RetentionForRevocation(i), revocation.MarkRevokedBefore|revocation.Mark(before))
	}
	if !tx.AtLevel(feature.ApplicationRevocationForAllIssuers) {
		return
	}
	// Also revoke JWTs from destroyed and lost issuers, which would verify again after an import or a restore.
	// Those issuers' URLs are no longer known, so add one revocation entry that is not tied to any issuer.
	if slices.ContainsFunc(btree.Values(tx.TombstoneTree, nil), (*keystate.Tombstone).OfIssuer) {
		all := tx.RevocationKey("")
		id := all.Application(name)
		tx.Revocations.Put(&id, tx.maxRetention(), revocation.MarkRevokedBefore|revocation.Mark(before))
	}
}
