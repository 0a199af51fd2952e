package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// readopt creates a lost issuer again, with one of its device versions.
func (c *CreateIssuer) readopt(tx *Txn, placeholder *keystate.KeyVersion) error {
	lost := tx.LostKey(c.Key.Mount, c.Key.Name)
	if lost.Key.Issuer == "" {
		return stateerr.ErrKeyClaimed // by a transit key
	}

	i := c.newIssuer(tx)
	if lost.Marks != nil {
		i.Marks = i.Marks.Max(*lost.Marks)
	}

	v := tx.Readopted(placeholder, c.Version)
	k := tx.ReopenForReadoption(c.Key, v)
	k.Outbound = i.Outbound
	// This issuer may have another algorithm or URL than the lost one. With a new creation time, a restore treats it as
	// a different key, and doesn't add versions that depend on the old settings.
	k.Created = tx.Time

	tx.putNewVersion(&i, v)
	tx.PutKey(k)
	tx.PutIssuer(&i)
	return nil
}

// readopt fills a lost device version of the issuer i, whose key is k.
func (c *RotateIssuer) readopt(tx *Txn, i Issuer, k keystate.Key, placeholder *keystate.KeyVersion) error {
	v := tx.Readopted(placeholder, c.Version)
	if v.Type != k.Type && v.Alg == "" {
		return stateerr.ErrVersionConflict
	}
	if err := tx.checkNewVersion(&i, v); err != nil {
		return err
	}

	waits := !i.Outbound && tx.MayHaveBeenPending(&k, v)
	if waits {
		v.MarkPending(tx.Time, i.LeadTime(tx.Time))
	}
	tx.putNewVersion(&i, v)

	switch {
	case waits, v.Retired != 0, i.Outbound: // an outbound issuer's operator chooses the signing version
	case v.Number < k.SignerNumber():
		tx.Retire(&i, v)
	case v.Number > k.SignerNumber():
		// Unlike activate, this keeps the marks, which cover the tokens that v signed before it was lost.
		if tx.HasSigner(&k) {
			tx.Retire(&i, tx.VersionOf(&k, k.SignerNumber()))
		}
		k.Signer = v.Number
		k.NoteActivation(v)
	}

	tx.PutKey(&k)
	tx.PutIssuer(&i)
	return nil
}
