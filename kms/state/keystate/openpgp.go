package keystate

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// OpenPGP is the OpenPGP certificate of a key version, which is the certificate's primary key or a subkey.
type OpenPGP struct {
	// Certificate is in binary form. It is empty if a disaster recovery knew only that it had been revoked.
	Certificate []byte `codec:"c,omitempty"`
	Fingerprint string `codec:"f,omitempty"` // of the primary key, in uppercase hex
	// Revocation revokes the primary key. It is signed in advance, because a retired or compromised version
	// can't sign. A subkey has none.
	Revocation []byte `codec:"s,omitempty"`
	Published  bool   `codec:"p,omitempty"` // Revocation counts as part of the certificate
	Revoked    bool   `codec:"r,omitempty"` // by Revocation, or by a signature in Certificate; never cleared
}

// IsRevoked reports whether p, which may be nil, is revoked.
func (p *OpenPGP) IsRevoked() bool { return p != nil && p.Revoked }

// AsRevoked returns p, which may be nil, in its revoked form.
func (p *OpenPGP) AsRevoked() *OpenPGP {
	var out OpenPGP
	if p != nil {
		out = *p
	}
	if !out.Revoked {
		out.Revoked, out.Published = true, true
	}
	return &out
}

// mergeOpenPGP combines the cluster's record with a backup's. The cluster's wins, but a revocation in either stays.
func mergeOpenPGP(own, backup *OpenPGP) *OpenPGP {
	switch {
	case backup == nil:
		return own
	case own == nil:
		return backup
	case len(own.Certificate) == 0:
		return backup.AsRevoked()
	case len(backup.Certificate) == 0:
		return own.AsRevoked()
	case backup.Revoked && !own.Revoked, backup.Published && !own.Published && len(backup.Revocation) != 0:
		return backup
	}
	return own
}

// PutOpenPGP replaces the OpenPGP records of some versions of a transit key. It accepts versions in any state, so
// that a certificate can still be revoked after its private key is gone.
type PutOpenPGP struct {
	Mount    string           `codec:"m"`
	Name     string           `codec:"n"`
	Versions []OpenPGPVersion `codec:"v"`
	// Basis covers all certificates of the key, because the service's checks compare them; see Table.OpenPGPVersions.
	stored.Basis
}

// OpenPGPVersion is the new record of one version.
type OpenPGPVersion struct {
	Number uint32  `codec:"v"`
	Record OpenPGP `codec:"r"`
}

func (c *PutOpenPGP) Apply(tx *Txn) error {
	k, err := tx.TransitKey(c.Mount, c.Name)
	if err != nil {
		return err
	}
	current := tx.OpenPGPVersions(k)
	if err := stored.CheckBasis(c.Basis, &current); err != nil {
		return err
	}
	for _, next := range c.Versions {
		if v := tx.VersionOf(k, next.Number); v == nil || v.OpenPGP.IsRevoked() && !next.Record.Revoked {
			return stateerr.ErrVersionConflict
		}
	}
	for _, next := range c.Versions {
		v := *tx.VersionOf(k, next.Number)
		v.OpenPGP = &next.Record
		tx.PutVersion(&v)
	}
	return nil
}

// OpenPGPVersions returns the versions of k that have an OpenPGP certificate, oldest first.
func (s *Table) OpenPGPVersions(k *Key) (versions []*KeyVersion) {
	s.EachVersion(k, func(v *KeyVersion) {
		if v.OpenPGP != nil && len(v.OpenPGP.Certificate) != 0 {
			versions = append(versions, v)
		}
	})
	return versions
}
