package tombstone

import (
	"slices"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// Set lists everything that a restore must not undo, as of one log index: destroyed keys, disabled
// versions, minimum versions, blocked applications and JWT revocations. It also names every
// existing key and application, so that a restore can detect lost keys and deleted applications.
//
// A Set comes from State.Tombstones or is parsed with Add. Its slices are sorted in the order in
// which Each writes them.
type Set struct {
	Destroyed []*keystate.Tombstone
	Keys      []*Key
	Versions  []*EndedVersion
	Blocked   []*BlockedApplication
	Allowed   []string // names of the applications that are not blocked
	Issued    *revocation.Table

	// These are empty in a Set from below feature level 7.
	Identities []*Identity
	Mounts     []*Mount

	adding *revocation.Txn // open transaction that collects parsed revocations; Done commits it to Issued
	last   position        // sort key of the last line parsed, for checking the order of lines
}

// Key holds the version limits and deletion status of a key that has not been destroyed. It may have been lost.
type Key struct {
	Mount         string          `json:"mount"` // the mount's UUID
	Name          string          `json:"name"`
	Issuer        string          `json:"issuer,omitempty"` // issuer that owns the key; "" for a transit key
	Latest        uint32          `json:"latest"`           // the highest version number ever used
	MinAvailable  uint32          `json:"min_available"`    // the oldest version that has not been erased
	MinDecryption uint32          `json:"min_decryption"`
	MinEncryption uint32          `json:"min_encryption"`
	Deleted       int64           `json:"deleted,omitempty"`    // deletion time in Unix nanoseconds; 0 if not deleted
	DestroyAt     int64           `json:"destroy_at,omitempty"` // when a deleted key is due to be destroyed, in Unix nanoseconds
	Marks         *keystate.Marks `json:"marks,omitempty"`      // the issuer's bounds on token lifetime
	Created       int64           `json:"created,omitempty"`    // creation time in Unix nanoseconds; 0 below feature level 7

	Approval    *approval.KeyRule `json:"approval,omitempty"`     // from feature level 11
	DeviceSince uint32            `json:"device_since,omitempty"` // see keystate.Key; from feature level 12
}

// Identity tells which key material a version number stands for, so that only that material can
// fill the version if it is lost.
type Identity struct {
	Mount       string `json:"mount"`
	Name        string `json:"name"`
	Number      uint32 `json:"version"`
	KID         string `json:"kid"`
	Fingerprint []byte `json:"fingerprint,omitempty"` // keyed hash of a private key from a Vault key backup
	PublicOnly  bool   `json:"public_only,omitempty"` // the version was imported without its private key

	OpenPGPRevoked bool `json:"openpgp_revoked,omitempty"` // field added in feature level 11
}

// Mount holds the deletion status of a transit engine.
type Mount struct {
	UUID     string `json:"uuid"`
	Deleted  int64  `json:"deleted,omitempty"`      // deletion time in Unix nanoseconds; 0 if not deleted
	Wrapping string `json:"wrapping_kid,omitempty"` // kid of its wrapping key, if it has one
}

// EndedVersion is a suspended, retired, compromised or destroyed version. Times are Unix
// nanoseconds, or 0 if the event has not happened.
type EndedVersion struct {
	Mount       string                `json:"mount"`
	Name        string                `json:"name"`
	Number      uint32                `json:"version"`
	State       keystate.VersionState `json:"state"`
	KID         string                `json:"kid,omitempty"`
	Suspended   int64                 `json:"suspended,omitempty"`
	Retired     int64                 `json:"retired,omitempty"`
	RemoveAt    int64                 `json:"remove_at,omitempty"`
	Compromised int64                 `json:"compromised,omitempty"`
	Destroyed   int64                 `json:"destroyed,omitempty"`
}

// BlockedApplication records that an operator has blocked an application.
type BlockedApplication struct {
	Name  string `json:"name"`
	Since int64  `json:"since"` // when the application was blocked, in Unix nanoseconds
}

// Ended reports whether s is suspended, retired, compromised or destroyed. A Set lists only
// versions in these states.
func Ended(s keystate.VersionState) bool { return s != keystate.Active && s != keystate.Pending }

// AddDropped lists the missing versions between two versions of a key as destroyed. For example,
// given versions 2 and 5, it adds 3 and 4. It does nothing for versions of different keys.
//
// Such gaps arise because the state drops old records of destroyed versions. The Set must still
// list those versions, because a backup may hold their private keys.
func (t *Set) AddDropped(previous, next *keystate.KeyVersion) {
	if previous == nil || previous.Mount != next.Mount || previous.Name != next.Name {
		return
	}
	for n := previous.Number + 1; n < next.Number; n++ {
		// Version n has no record left, so its destruction time is unknown. Use next.Created
		// instead.
		t.Versions = append(t.Versions, &EndedVersion{Mount: next.Mount, Name: next.Name, Number: n, State: keystate.Destroyed, Destroyed: next.Created})
	}
}

// Counts summarises a Set.
type Counts struct {
	Destroyed    int // number of destroyed keys
	Keys         int // number of existing keys
	Versions     int // number of destroyed, compromised, retired or suspended versions of existing keys
	Applications int // number of blocked applications
	Issued       int // number of JWT revocation entries
}

// Counts returns the number of records of each type.
func (t *Set) Counts() Counts {
	n := Counts{Destroyed: len(t.Destroyed), Keys: len(t.Keys), Versions: len(t.Versions), Applications: len(t.Blocked)}
	n.Issued = t.Issued.Counts().All()
	return n
}

// VersionsOf returns the entries of t.Versions that belong to one key, in version order.
func (t *Set) VersionsOf(mount, name string) []*EndedVersion {
	from, _ := slices.BinarySearchFunc(t.Versions, keystate.AppendVersionPath(nil, mount, name, 0), func(v *EndedVersion, path []byte) int {
		return slices.Compare(keystate.AppendVersionPath(nil, v.Mount, v.Name, v.Number), path)
	})
	to := from
	for to < len(t.Versions) && t.Versions[to].Mount == mount && t.Versions[to].Name == name {
		to++
	}
	return t.Versions[from:to]
}

// IdentityOf returns the entry of t.Identities for a version, or nil.
func (t *Set) IdentityOf(mount, name string, number uint32) *Identity {
	i, ok := slices.BinarySearchFunc(t.Identities, keystate.AppendVersionPath(nil, mount, name, number), func(v *Identity, path []byte) int {
		return slices.Compare(keystate.AppendVersionPath(nil, v.Mount, v.Name, v.Number), path)
	})
	if !ok {
		return nil
	}
	return t.Identities[i]
}
