package state

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/internal/dedup"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/internal/staging"
	"github.com/signet-kms/signet/kms/state/internal/tokenstore"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/tables"
)

// snapshotFormat is incremented when older builds could not read a new snapshot. This build reads
// every format from oldestSnapshot on.
//
// Format 2 added token roles, rate limits, the barrier key version, proposals and idempotency
// records. Format 3 added issuers, profiles, applications and their credentials, revocations and
// wrapping keys. Format 4 added membership, join tokens, the seal revision and restores. Format 5
// is written from feature level 2; see formatAt. Format 6 added clients and grants, and format 7
// wrapped responses.
const (
	snapshotFormat = 7
	oldestSnapshot = 1
)

// header starts a snapshot. It holds the scalar state and the number of records of each type.
type header struct {
	Format     int            `codec:"f"`
	Index      uint64         `codec:"i"`
	Epoch      uint64         `codec:"e"`
	Seq        uint64         `codec:"s"`
	Time       int64          `codec:"t"`
	Cluster    stored.Cluster `codec:"c"`
	Mounts     int            `codec:"m"`
	Keys       int            `codec:"k"`
	Versions   int            `codec:"v"`
	Tombstones int            `codec:"x"`
	Policies   int            `codec:"p"`
	Tokens     int            `codec:"o"`

	Term      uint64          `codec:"T,omitempty"`
	TermSince int64           `codec:"S,omitempty"`
	TermUses  uint64          `codec:"U,omitempty"`
	Rotation  stored.Rotation `codec:"R,omitempty"`
	Roles     int             `codec:"r,omitempty"`
	Quotas    int             `codec:"q,omitempty"`
	Proposals int             `codec:"P,omitempty"`
	Once      int             `codec:"O,omitempty"`
	Leapt     int64           `codec:"L,omitempty"`
	Issuers   int             `codec:"I,omitempty"`
	Profiles  int             `codec:"F,omitempty"`
	Issued    int             `codec:"V,omitempty"` // number of blocks in the JWT revocation table

	Applications int `codec:"A,omitempty"`
	AppRoles     int `codec:"B,omitempty"`
	SecretIDs    int `codec:"D,omitempty"`
	Wrapping     int `codec:"W,omitempty"`
	Clients      int `codec:"C,omitempty"`
	Grants       int `codec:"N,omitempty"`
	Wrapped      int `codec:"w,omitempty"`

	Membership   stored.Membership `codec:"M,omitempty"`
	SealRevision uint64            `codec:"Z,omitempty"`

	Generation       uint64                   `codec:"G,omitempty"`
	DisasterRecovery *stored.DisasterRecovery `codec:"Y,omitempty"`
	Staging          *staging.Upload          `codec:"g,omitempty"`
}

// Write writes a plaintext snapshot of s; the caller must encrypt the stream. Equal states produce
// equal bytes.
func (s *State) Write(w io.Writer) error {
	buf := bufio.NewWriterSize(w, 64<<10)
	enc := msgpack.NewEncoder(buf)
	clients, grants := s.Grants.Counts()
	err := enc.Encode(&header{
		Format: formatAt(s.Membership.Level), Index: s.Index, Epoch: s.Epoch, Seq: s.Seq, Time: s.Time, Cluster: s.Cluster,
		Mounts: s.Trees.Mounts.Stored().Len(), Keys: s.Trees.Keys.Len(), Versions: s.Trees.Versions.Len(), Tombstones: s.Trees.Tombstones.Len(),
		Policies: s.Trees.Policies.Len(), Tokens: s.Trees.Tokens.ByHash.Len(),
		Term: s.Term, TermSince: s.TermSince, TermUses: s.TermUses, Rotation: s.Rotation,
		Roles: s.Trees.Roles.Len(), Quotas: s.Trees.Quotas.Len(), Proposals: s.Trees.Dedup.Proposals.Len(), Once: s.Trees.Dedup.Once.Len(), Leapt: s.Leapt,
		Issuers: s.Trees.Issuers.Len(), Profiles: s.Trees.Profiles.Len(), Issued: s.issued.Blocks(),
		Applications: s.Trees.Applications.Len(), AppRoles: s.Trees.AppRoles.Len(), SecretIDs: s.Trees.SecretIDs.Len(),
		Wrapping: s.Trees.Wrapping.Len(), Membership: s.Membership, SealRevision: s.SealRevision,
		Generation: s.Generation, Staging: s.staging, DisasterRecovery: s.DisasterRecovery, Clients: clients, Grants: grants,
		Wrapped: s.Wrapped.Len(),
	})
	for _, write := range []func() error{
		func() error { return tables.WriteTree(enc, s.Trees.Mounts.Stored()) },
		func() error { return tables.WriteTree(enc, s.Trees.Keys) },
		func() error { return tables.WriteTree(enc, s.Trees.Versions) },
		func() error { return tables.WriteTree(enc, s.Trees.Tombstones) },
		func() error { return tables.WriteTree(enc, s.Trees.Policies) },
		func() error { return tokenstore.Write(enc, s.Trees.Tokens.ByHash) },
		func() error { return tables.WriteTree(enc, s.Trees.Roles) },
		func() error { return tables.WriteTree(enc, s.Trees.Quotas) },
		func() error { return tables.WriteTree(enc, s.Trees.Dedup.Proposals) },
		func() error { return tables.WriteTree(enc, s.Trees.Dedup.Once) },
		func() error { return tables.WriteTree(enc, s.Trees.Issuers) },
		func() error { return tables.WriteTree(enc, s.Trees.Profiles) },
		func() error { return s.issued.Write(enc) },
		func() error { return tables.WriteTree(enc, s.Trees.Applications) },
		func() error { return tables.WriteTree(enc, s.Trees.AppRoles) },
		func() error { return tables.WriteTree(enc, s.Trees.SecretIDs) },
		func() error { return tables.WriteTree(enc, s.Trees.Wrapping) },
		func() error { return s.staging.Write(enc) },
		func() error { return s.Grants.Write(enc) },
		func() error { return s.Wrapped.Write(enc) },
	} {
		if err == nil {
			err = write()
		}
	}
	if err != nil {
		return err
	}
	return buf.Flush()
}

// Read is the inverse of Write. Although the input is already authenticated, Read rejects unknown fields, duplicate
// records and wrong counts with a *stateerr.Corruption. Pass Sequential to decode on one goroutine.
func Read(r io.Reader, run Runner) (*State, error) {
	dec := msgpack.NewDecoder(bufio.NewReaderSize(r, 64<<10))
	var h header
	if err := msgpack.DecodeNext(dec, &h); err != nil {
		return nil, err
	}
	if h.Format < oldestSnapshot || h.Format > snapshotFormat {
		return nil, stateerr.Corruptf("snapshot format %d is unknown to this build, which reads %d to %d", h.Format, oldestSnapshot, snapshotFormat)
	}
	s := New()
	s.Index, s.Epoch, s.Seq, s.Time, s.Cluster = h.Index, h.Epoch, h.Seq, h.Time, h.Cluster
	s.Leapt, s.Membership, s.SealRevision, s.Generation = h.Leapt, h.Membership, h.SealRevision, h.Generation
	s.DisasterRecovery, s.staging = h.DisasterRecovery, h.Staging
	s.Term, s.TermSince, s.TermUses, s.Rotation = h.Term, h.TermSince, h.TermUses, h.Rotation
	if h.Format == oldestSnapshot { // this format predates barrier key rotation, so the key version (Term) is still 1
		s.Term, s.TermSince = 1, h.Cluster.Created
	}
	tx := newTxn(s)
	if err := readRecords(tx, dec, &h, run); err != nil {
		return nil, err
	}
	if err := dec.Decode(new(any)); err != io.EOF {
		return nil, stateerr.Corruptf("data after the end of the snapshot")
	}
	return tx.commit(), nil
}

func readRecords(tx *txn, dec *codec.Decoder, h *header, run Runner) error {
	for _, step := range []func() error{
		func() error { return tx.mounts.Load(dec, h.Mounts) },
		func() error {
			return tables.ReadTree(dec, h.Keys, tx.keys, func(k *stored.Key) []byte { return stored.AppendKeyPath(nil, k.Mount, k.Name) })
		},
		func() error {
			return tables.ReadTree(dec, h.Versions, tx.versions, func(v *stored.KeyVersion) []byte {
				return stored.AppendVersionPath(nil, v.Mount, v.Name, v.Number)
			})
		},
		func() error {
			return tables.ReadTree(dec, h.Tombstones, tx.tombstones, func(t *stored.Tombstone) []byte {
				return stored.AppendKeyPath(nil, t.Mount, t.Name)
			})
		},
		func() error {
			return tables.ReadTree(dec, h.Policies, tx.policies, func(p *stored.Policy) []byte { return []byte(p.Name) })
		},
		func() error { return tx.tokens.Read(dec, h.Format, h.Tokens, run) },
		func() error {
			return tables.ReadTree(dec, h.Roles, tx.roles, func(r *stored.TokenRole) []byte { return []byte(r.Name) })
		},
		func() error {
			return tables.ReadTree(dec, h.Quotas, tx.quotas, func(q *stored.Quota) []byte { return []byte(q.Name) })
		},
		func() error {
			return tables.ReadTree(dec, h.Proposals, tx.dedup.Proposals, func(p *dedup.Page) []byte { return dedup.PagePath(p.Number) })
		},
		func() error {
			return tables.ReadTree(dec, h.Once, tx.dedup.Once, func(r *stored.OnceRecord) []byte { return stored.OncePath(r.Once.Caller, r.Once.Key) })
		},
		func() error {
			return tables.ReadTree(dec, h.Issuers, tx.issuers, func(i *stored.Issuer) []byte { return []byte(i.Name) })
		},
		func() error {
			return tables.ReadTree(dec, h.Profiles, tx.profiles, func(p *stored.Profile) []byte { return stored.ProfilePath(p.Issuer, p.Name) })
		},
		func() error { return tx.issued.Read(dec, h.Issued, run) },
		func() error {
			return tables.ReadTree(dec, h.Applications, tx.applications, func(a *stored.Application) []byte { return []byte(a.Name) })
		},
		func() error {
			return tables.ReadTree(dec, h.AppRoles, tx.approles, func(r *stored.AppRole) []byte { return []byte(r.Name) })
		},
		func() error {
			return tables.ReadTree(dec, h.SecretIDs, tx.secretIDs, func(s *stored.SecretID) []byte { return stored.SecretPath(s.Role, s.Hash) })
		},
		func() error {
			return tables.ReadTree(dec, h.Wrapping, tx.wrapping, func(v *stored.KeyVersion) []byte { return []byte(v.Mount) })
		},
		func() error { return h.Staging.Read(dec, MaxStagedPieces) },
		func() error { return tx.grants.Read(dec, h.Clients, h.Grants) },
		func() error { return tx.wrapped.Read(dec, h.Wrapped) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return rebuildIndexes(tx)
}

// rebuildIndexes rebuilds the derived indexes, which snapshots omit.
func rebuildIndexes(tx *txn) error {
	tx.keys.Root().Walk(func(path []byte, k *stored.Key) bool {
		if k.Deleted != 0 {
			tx.deleted.Insert(stored.TimePath(k.DestroyAt, path), struct{}{})
		}
		return false
	})
	if err := indexCredentials(tx); err != nil {
		return err
	}
	return tx.dedup.Reindex()
}

// Digest returns the SHA-256 of the snapshot of s. It is equal on all nodes at the same index.
func (s *State) Digest() ([32]byte, error) {
	h := sha256.New()
	if err := s.Write(h); err != nil {
		return [32]byte{}, fmt.Errorf("state digest: %w", err)
	}
	return [32]byte(h.Sum(nil)), nil
}

// indexCredentials rebuilds the role ID and secret ID expiry indexes.
func indexCredentials(tx *txn) error {
	repeated := false
	tx.approles.Root().Walk(func(_ []byte, r *stored.AppRole) bool {
		_, repeated = tx.roleIDs.Insert([]byte(r.RoleID), r.Name)
		return repeated
	})
	if repeated {
		return stateerr.Corruptf("two roles have the same role id")
	}
	tx.secretIDs.Root().Walk(func(path []byte, s *stored.SecretID) bool {
		if s.Expire != 0 {
			tx.secretExpiries.Insert(stored.TimePath(s.Expire, path), struct{}{})
		}
		return false
	})
	return nil
}

// Runner runs independent tasks, sequentially or in parallel, and returns when all have finished.
type Runner func(tasks ...func())

// Sequential runs tasks one after the other.
func Sequential(tasks ...func()) {
	for _, task := range tasks {
		task()
	}
}
