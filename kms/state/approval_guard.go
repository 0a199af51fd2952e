package state

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// guardApprovalRules rejects the commands of other subjects that would get around an approval rule. There are two
// ways to do that: putting another private key behind a name that verifiers trust, and importing the protected private
// key under another name. No rule exists below feature level 11, so older logs replay as before.
func (s *State) guardApprovalRules(c Command) error {
	switch c := c.(type) {
	case *keystate.CreateKey:
		if !approval.Fits(&c.Key) { // the name may be that of a lost key, whose rule the new key inherits
			return cmp.Or(s.guardName(c.Key.Mount, c.Key.Name), s.guardImport(&c.Version))
		}
		return s.guardImport(&c.Version)
	case *keystate.RotateKey:
		return s.guardImport(&c.Version)
	case *keystate.AmendVersion:
		return s.guardImport(&keystate.KeyVersion{
			Mount: c.Mount, Name: c.Name, Public: c.Public, Sealed: c.Sealed, Imported: len(c.Sealed) != 0,
		})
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
	case *keystate.TrimKey: // guardImport needs the public keys of imported versions
		erasesImport := func(v *keystate.KeyVersion) bool { return v.Imported && v.Number < c.MinAvailable }
		if err := s.guardName(c.Mount, c.Name); err != nil && slices.ContainsFunc(s.VersionsOf(c.Mount, c.Name), erasesImport) {
			return err
		}
	case *keystate.DeleteKey:
		return s.guardName(c.Mount, c.Name)
	case *DeleteMount:
		return s.guardMount(c.UUID)
	case *MoveMount:
		return s.guardMount(c.UUID)
	}
	return nil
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
	if err := s.guardName(v.Mount, v.Name); err != nil || len(v.Sealed) == 0 {
		return err
	}
	for _, r := range s.Approvals.Rules() {
		if slices.ContainsFunc(s.VersionsOf(r.Mount, r.Key), v.SameKey) {
			return stateerr.ErrCopyOfRuledKey
		}
	}
	return nil
}
