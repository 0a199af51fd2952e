package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Txn changes a Table, and has its lookups. It also changes the issuers' keys, grants and revocations.
type Txn struct {
	*keystate.Txn
	*Table

	grants   grant.Txn
	issuers  *btree.Txn[*Issuer]
	profiles *btree.Txn[*Profile]
	foreign  *btree.Txn[*Foreign]
}

// Edit returns a Txn that changes s as part of b.
func Edit(b *btree.Batch, s *Table, keys *keystate.Txn, grants grant.Txn) *Txn {
	return &Txn{keys, s, grants, btree.Edit(b, &s.IssuerTree), btree.Edit(b, &s.ProfileTree), btree.Edit(b, &s.ForeignTree)}
}

// IssuerSection returns the issuers of a snapshot.
func (tx *Txn) IssuerSection() stored.Section {
	return stored.Records(tx.issuers, func(i *Issuer) []byte { return []byte(i.Name) }, nil)
}

// ProfileSection returns the profiles of a snapshot.
func (tx *Txn) ProfileSection() stored.Section {
	return stored.Records(tx.profiles, func(p *Profile) []byte { return ProfilePath(p.Issuer, p.Name) }, nil)
}

// liveIssuer returns the named issuer unless it is deleted.
func (tx *Txn) liveIssuer(name string) (*Issuer, error) {
	i, ok := tx.issuers.Get([]byte(name))
	switch {
	case !ok:
		return nil, stateerr.ErrIssuerMissing
	case i.Deleted != 0:
		return nil, stateerr.ErrIssuerDeleted
	}
	return i, nil
}

// PutIssuer increments i's revision, stores it and makes it the command's result.
func (tx *Txn) PutIssuer(i *Issuer) {
	i.Revision++
	tx.issuers.Insert([]byte(i.Name), i)
	tx.Result = i
}

// IssuerKey returns an issuer that is not deleted, and its key.
func (tx *Txn) IssuerKey(name string) (*Issuer, *keystate.Key, error) {
	i, err := tx.liveIssuer(name)
	if err != nil {
		return nil, nil, err
	}
	k, ok := tx.KeyTree.Get(keystate.AppendKeyPath(nil, i.Mount, i.Name))
	if !ok || k.Issuer != i.Name {
		return nil, nil, stateerr.Corruptf("issuer %s has no key", i.Name)
	}
	return i, k, nil
}

// DestroyKey erases a key, and removes its issuer, if it has one, with its profiles, clients and grants.
func (tx *Txn) DestroyKey(k *keystate.Key) {
	if i := tx.Issuer(k.Issuer); i != nil {
		tx.banIssuerKIDs(i)
		tx.reserve(i)
	}
	tx.EraseKey(k)
	if k.Issuer != "" {
		tx.issuers.Delete([]byte(k.Issuer))
		tx.profiles.DeletePrefix(ProfilePath(k.Issuer, ""))
		tx.grants.DestroyIssuer(k.Issuer)
	}
}

// ApplyHistory gives an issuer the deletion time that tombstones record, and their marks where those are
// higher. marks may be nil. The revision does not change.
func (tx *Txn) ApplyHistory(old *Issuer, deleted int64, marks *keystate.Marks) {
	i := *old
	if i.Deleted = deleted; marks != nil {
		i.Marks = i.Marks.Max(*marks)
	}
	tx.issuers.Insert([]byte(i.Name), &i)
}

// IssuerWithUUID returns the named issuer if it has the given UUID and is not deleted.
func (tx *Txn) IssuerWithUUID(name, uuid string) (*Issuer, error) {
	i, err := tx.liveIssuer(name)
	if err == nil && i.UUID != uuid {
		return nil, stateerr.ErrIssuerMissing
	}
	return i, err
}

// GrantsOf returns the clients and grants of i, for the current command to change.
func (tx *Txn) GrantsOf(i *Issuer) *grant.Issuer {
	return &grant.Issuer{Txn: tx.grants, Name: i.Name, Key: tx.RevocationKey(i.RevocationOwner()), Revoked: tx.Revocations.Table(), Time: tx.Time}
}

// The commands of this subject.

func (*CreateIssuer) IsCommand()      {}
func (*ConfigIssuer) IsCommand()      {}
func (*DeleteIssuer) IsCommand()      {}
func (*UndeleteIssuer) IsCommand()    {}
func (*PutProfile) IsCommand()        {}
func (*DeleteProfile) IsCommand()     {}
func (*RevokeIssued) IsCommand()      {}
func (*SpendIssued) IsCommand()       {}
func (*RotateIssuer) IsCommand()      {}
func (*ActivateIssuer) IsCommand()    {}
func (*CancelRotation) IsCommand()    {}
func (*UnpublishVersion) IsCommand()  {}
func (*CompromiseVersion) IsCommand() {}
