package state

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// guardApprovalRules rejects the commands of other subjects that would get around an approval rule. There are three
// ways to do that: putting another private key behind a name that verifiers trust, importing the protected private key
// under another name, and putting another identity provider at the path where approvers log in. No rule exists below
// feature level 11, so older logs replay as before.
func (tx *txn) guardApprovalRules(c Command) error {
	s := &tx.next
	switch c := c.(type) {
	case *keystate.CreateKey:
		if !approval.Fits(&c.Key) { // the name may be that of a lost key, whose rule the new key inherits
			return cmp.Or(s.guardName(c.Key.Mount, c.Key.Name), s.guardImport(&c.Version))
		}
		if tx.keys.Claims().Readopts(&c.Version) != nil { // the key gets its own version back, and keeps its rule
			return nil
		}
		return s.guardImport(&c.Version)
	case *keystate.RotateKey:
		if c.Version.Device != nil {
			return tx.guardAdoption(c)
		}
		return s.guardImport(&c.Version)
	case *keystate.AmendVersion:
		return s.guardImport(amendedVersion(c))
	case *keystate.RestoreKey:
		for i := range c.Backup.Versions {
			if err := s.guardImport(c.Backup.Version(i)); err != nil {
				return err
			}
		}
	case *issuerstate.CreateIssuer:
		return cmp.Or(s.guardName(c.Key.Mount, c.Key.Name), s.guardImport(&c.Version))
	case *issuerstate.RotateIssuer:
		return s.guardImport(&c.Version)
	case *issuerstate.CompromiseVersion:
		return s.guardImport(c.Next)
	case *keystate.TrimKey: // guardImport needs the public keys of imported versions, and the kids of lost ones
		erasesImport := func(v *keystate.KeyVersion) bool {
			softwareImport := v.Imported && v.Device == nil // a device key is protected by its claim
			return (softwareImport || v.IsPlaceholder()) && v.Number < c.MinAvailable
		}
		if err := s.guardName(c.Mount, c.Name); err != nil && slices.ContainsFunc(s.VersionsOf(c.Mount, c.Name), erasesImport) {
			return err
		}
	case *keystate.DeleteKey:
		return s.guardName(c.Mount, c.Name)
	case *DeleteMount:
		return s.guardMount(c.UUID)
	case *MoveMount: // this includes undeleting, so a disabled auth method stays unusable
		if slices.ContainsFunc(s.Approvals.Rules(), func(r *approval.KeyRule) bool { return r.AuthMount == c.UUID }) {
			return stateerr.ErrApproversMount
		}
		return s.guardMount(c.UUID)
	}
	return nil
}

// guardAdoption checks that a key with a rule adopts only the device key that its approvers have agreed to, or one that
// it had before disaster recovery (invariant 13).
func (tx *txn) guardAdoption(c *keystate.RotateKey) error {
	v := &c.Version
	if tx.keys.Claims().Readopts(v) != nil {
		return nil
	}

	request := tx.approvals.Request(approval.Ref{Mount: v.Mount, Key: v.Name, ID: c.Approval})
	if tx.approvals.Rule(v.Mount, v.Name) != nil && !request.AllowsAdoption(v.KID, tx.Time) {
		return stateerr.ErrAdoptionNotApproved
	}
	return tx.next.guardCopy(v)
}

// amendedVersion describes the key material that c adds.
func amendedVersion(c *keystate.AmendVersion) *keystate.KeyVersion {
	return &keystate.KeyVersion{
		Mount:    c.Mount,
		Name:     c.Name,
		Number:   c.Number,
		Public:   c.Public,
		Sealed:   c.Sealed,
		Imported: len(c.Sealed) != 0,
	}
}

func (s *State) guardName(mount, name string) error {
	if s.Approvals.Rule(mount, name) != nil {
		return stateerr.ErrKeyHasRule
	}
	return nil
}

func (s *State) guardMount(uuid string) error {
	onMount := func(r *approval.KeyRule) bool { return r.Mount == uuid }
	if s.mounts.Live(uuid) != nil && slices.ContainsFunc(s.Approvals.Rules(), onMount) {
		return stateerr.ErrMountHasRule
	}
	return nil
}

// guardImport checks a new version, which may be nil. A wrapped key can be imported any number of times, so even
// someone who has never seen the private key could import a copy.
func (s *State) guardImport(v *keystate.KeyVersion) error {
	if v == nil || !v.Imported {
		return nil
	}
	if err := s.guardName(v.Mount, v.Name); err != nil {
		return err
	}
	return s.guardCopy(v)
}

func (s *State) guardCopy(v *keystate.KeyVersion) error {
	if s.Approvals.ForbidsCopy(v, &s.KeyTable) {
		return stateerr.ErrCopyOfRuledKey
	}
	return nil
}
