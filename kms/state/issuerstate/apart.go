package issuerstate

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// An outbound issuer's profiles may leave out client_id and jti, so it must not be able to make an ordinary issuer's
// tokens. The two kinds therefore share no iss and no key. Issuers that exist are searched. A destroyed one leaves
// entries in the revocation table, which snapshots, both restores and tombstones carry.

// checkApart checks that v, as a version of i, shares nothing with an issuer of the other kind, or a foreign one. Errors:
// ErrIssuerIsForeign, ErrIssOfOtherKind, ErrKeyOfOtherKind.
func (tx *Txn) checkApart(i *Issuer, v *keystate.KeyVersion) error {
	if !tx.AtLevel(feature.OutboundIssuers) {
		return nil
	}
	if err := tx.CheckNotForeign(i.Name, i.IssOf(v)); err != nil {
		return err
	}
	claimed := issValues(i, v)
	sharesIss := slices.ContainsFunc(claimed, func(iss string) bool { return tx.isReserved(tx.issID(!i.Outbound, iss)) })
	sharesKey := v.Imported && tx.isReserved(tx.keyID(!i.Outbound, v))
	for _, other := range btree.Values(tx.IssuerTree, nil) {
		if other.Outbound == i.Outbound {
			continue
		}
		for _, o := range tx.VersionsOf(other.Mount, other.Name) {
			sharesIss = sharesIss || slices.ContainsFunc(issValues(other, o), func(iss string) bool { return slices.Contains(claimed, iss) })
			sharesKey = sharesKey || v.SameKey(o)
		}
	}
	switch {
	case sharesKey:
		return stateerr.ErrKeyOfOtherKind
	case sharesIss:
		return stateerr.ErrIssOfOtherKind
	}
	return nil
}

// issValues returns the iss of i and that of its version v, where they have one, without a trailing slash.
func issValues(i *Issuer, v *keystate.KeyVersion) (values []string) {
	for _, iss := range []string{i.URL, v.Iss} {
		if iss != "" {
			values = append(values, strings.TrimSuffix(iss, "/"))
		}
	}
	return values
}

// reserve keeps what i has from issuers of the other kind after its destruction: its keys permanently, and its iss
// until its last token has expired. A partner's iss cannot be chosen, so a mistake must not block it for ever.
func (tx *Txn) reserve(i *Issuer) {
	if !tx.AtLevel(feature.OutboundIssuers) {
		return
	}
	expired := i.Deleted + i.Lifetime(tx.Membership.Level, &keystate.KeyVersion{})
	for _, v := range tx.VersionsOf(i.Mount, i.Name) {
		tx.reserveKey(i.Outbound, v)
		for _, iss := range issValues(i, v) {
			if i.Deleted != 0 && expired > tx.Time {
				tx.Revocations.Put(new(tx.issID(i.Outbound, iss)), revocation.CeilMinutes(expired), revocation.MarkRevoked)
			}
		}
	}
}

// reserveKey is reserve for the key of a version whose record is about to go. A generated key needs no entry,
// because nobody can have it to import.
func (tx *Txn) reserveKey(outbound bool, v *keystate.KeyVersion) {
	if tx.AtLevel(feature.OutboundIssuers) && v.Imported && len(v.Identity()) != 0 {
		tx.Revocations.Put(new(tx.keyID(outbound, v)), revocation.Forever, revocation.MarkRevoked)
	}
}

func (tx *Txn) issID(outbound bool, iss string) revocation.ID {
	return tx.reservedID(outbound, "iss "+iss)
}

func (tx *Txn) keyID(outbound bool, v *keystate.KeyVersion) revocation.ID {
	return tx.reservedID(outbound, "key "+string(v.Identity()))
}

func (tx *Txn) reservedID(outbound bool, what string) revocation.ID {
	all, sum := tx.RevocationKey(""), sha256.Sum256([]byte(strconv.FormatBool(outbound)+" "+what))
	return all.Reserved(string(sum[:]))
}

func (tx *Txn) isReserved(id revocation.ID) bool {
	until, _, found := tx.Revocations.Table().Get(&id)
	return found && revocation.NanosOf(until) > tx.Time
}
