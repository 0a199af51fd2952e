package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// banKID prevents a key version's kid from being imported again under the same issuer URL. The ban lasts until the tokens
// signed by that version have expired, and is permanent if the version is compromised.
func (tx *Txn) banKID(i *Issuer, v *keystate.KeyVersion) {
	if !tx.AtLevel(feature.KeyBans) || v.KID == "" {
		return
	}
	until := revocation.Forever
	if v.Compromised == 0 {
		until = tx.retentionForIssuer(i)
	}
	key := tx.RevocationKey(i.banOwner())
	id := key.Banned(v.KID)
	tx.Revocations.Put(&id, until, revocation.MarkRevoked)
	if v.Compromised != 0 {
		tx.BanKey(v)
	}
}

// banOwner returns the name under which i's kids are banned. Outbound issuers may share their iss, and their
// partners choose the kids.
func (i *Issuer) banOwner() string {
	if i.Outbound {
		return i.UUID
	}
	return i.URL
}

// KIDTakenFor reports whether another version has, or had, the kid that v is imported with.
func KIDTakenFor(keys *keystate.Table, outbound bool, v *keystate.KeyVersion) bool {
	if outbound {
		return keys.KIDInUse(v, v.KID)
	}
	return keys.KIDTaken(v.Mount, v.Name, v.KID)
}

// checkNewVersion refuses a version whose kid or key is taken or banned. Errors: ErrKIDTaken, ErrKIDBarred,
// ErrKeyCompromised, those of checkApart.
func (tx *Txn) checkNewVersion(i *Issuer, v *keystate.KeyVersion) error {
	if err := tx.checkApart(i, v); err != nil || !v.Imported {
		return err
	}

	taken := KIDTakenFor(tx.Txn.Table, i.Outbound, v)
	if tx.Claims().Readopts(v) != nil { // its own placeholder or tombstone may have the kid
		taken = tx.KIDInUse(v, v.KID)
	}
	if taken {
		return stateerr.ErrKIDTaken
	}
	key := tx.RevocationKey(i.banOwner())
	id := key.Banned(v.KID)
	if _, _, found := tx.Revocations.Table().Get(&id); found {
		return stateerr.ErrKIDBarred
	}
	if tx.KeyBanned(v) {
		return stateerr.ErrKeyCompromised
	}
	return nil
}

// banIssuerKIDs bans a destroyed issuer's kids, so that importing its keys again cannot make rejected tokens valid. Compromised
// kids are always banned. The rest are banned only if the token revocations are lost with the issuer, which happens when its
// ByURL field is false.
func (tx *Txn) banIssuerKIDs(i *Issuer) {
	if i.Outbound {
		return // its tokens are not verified here
	}
	for _, v := range tx.VersionsOf(i.Mount, i.Name) {
		if v.Compromised != 0 || !i.ByURL {
			tx.banKID(i, v)
		}
		if v.Imported && !i.ByURL && tx.AtLevel(feature.ImportedKeyRevocations) {
			key := tx.RevocationKey(i.URL)
			id := key.NeedsKID(v.Public)
			tx.Revocations.Put(&id, tx.retentionForIssuer(i), revocation.MarkRevoked)
		}
	}
}
