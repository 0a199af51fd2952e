package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// banKID prevents a key version's kid from being imported again under the same issuer URL. The ban lasts until the tokens
// signed by that version have expired, and is permanent if the version is compromised.
func (tx *Txn) banKID(i *Issuer, v *keystate.KeyVersion) {
	if !tx.AtLevel(2) || v.KID == "" {
		return
	}
	until := revocation.Forever
	if v.Compromised == 0 {
		until = tx.retentionForIssuer(i)
	}
	key := tx.RevocationKey(i.URL)
	id := key.Banned(v.KID)
	tx.Revocations.Put(&id, until, revocation.MarkRevoked)
	if v.Compromised != 0 {
		tx.BanKey(v)
	}
}

// checkBans refuses to import a version whose kid or key is banned. Errors: ErrKIDBarred,
// ErrKeyCompromised.
func (tx *Txn) checkBans(i *Issuer, v *keystate.KeyVersion) error {
	key := tx.RevocationKey(i.URL)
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
	for _, v := range tx.VersionsOf(i.Mount, i.Name) {
		if v.Compromised != 0 || !i.ByURL {
			tx.banKID(i, v)
		}
		if v.Imported && !i.ByURL && tx.AtLevel(3) {
			key := tx.RevocationKey(i.URL)
			id := key.NeedsKID(v.Public)
			tx.Revocations.Put(&id, tx.retentionForIssuer(i), revocation.MarkRevoked)
		}
	}
}
