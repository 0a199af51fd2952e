package tombstone

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// A Set is encoded as text, with one JSON object per line. Each object has a single member, whose
// name is the record type. Lines are sorted by type and then by the record's path in the state, so
// each Set has exactly one encoding.

// MaxLine is the maximum length of a line in bytes, excluding the newline.
const MaxLine = 64 << 10

// EntriesPerLine is the maximum number of revocation entries on a line.
const EntriesPerLine = 1024

type tombstoneLine struct {
	Destroyed *destroyedKey       `json:"destroyed,omitempty"`
	Key       *Key                `json:"key,omitempty"`
	Version   *EndedVersion       `json:"version,omitempty"`
	Blocked   *BlockedApplication `json:"blocked,omitempty"`
	Allowed   string              `json:"application,omitempty"` // an application that is not blocked
	Issued    string              `json:"issued,omitempty"`      // JWT revocation entries, sorted, concatenated and base64-encoded
	Identity  *Identity           `json:"identity,omitempty"`
	Mount     *Mount              `json:"mount,omitempty"`
}

// destroyedKey is the JSON form of a keystate.Tombstone.
type destroyedKey struct {
	Mount string   `json:"mount"`
	Name  string   `json:"name"`
	Last  uint32   `json:"last"`
	At    int64    `json:"at"`
	KIDs  []string `json:"kids,omitempty"`
}

// position is a line's sort key.
type position struct {
	section int
	path    string
}

// ErrInvalid is wrapped by every parse error.
var ErrInvalid = errors.New("invalid tombstone line")

func badLine(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

// Each encodes the Set and passes each line to fn, without the newline. fn must not retain the
// line. Encoding stops with an error if fn fails or a line exceeds MaxLine.
func (t *Set) Each(fn func(line []byte) error) error {
	write := func(l *tombstoneLine) error {
		b, err := json.Marshal(l)
		if err != nil {
			return err
		}
		if len(b) > MaxLine {
			return badLine("a record is %d bytes long", len(b))
		}
		return fn(b)
	}
	for _, d := range t.Destroyed {
		if err := write(&tombstoneLine{Destroyed: &destroyedKey{d.Mount, d.Name, d.Last, d.Destroyed, d.KIDs}}); err != nil {
			return err
		}
	}
	for _, k := range t.Keys {
		if err := write(&tombstoneLine{Key: k}); err != nil {
			return err
		}
	}
	for _, v := range t.Versions {
		if err := write(&tombstoneLine{Version: v}); err != nil {
			return err
		}
	}
	for _, a := range t.Blocked {
		if err := write(&tombstoneLine{Blocked: a}); err != nil {
			return err
		}
	}
	for _, name := range t.Allowed {
		if err := write(&tombstoneLine{Allowed: name}); err != nil {
			return err
		}
	}
	var err error
	rows := make([]byte, 0, EntriesPerLine*revocation.EntrySize)
	flush := func() {
		if len(rows) > 0 && err == nil {
			err = write(&tombstoneLine{Issued: base64.StdEncoding.EncodeToString(rows)})
		}
		rows = rows[:0]
	}
	t.Issued.Each(func(entry []byte) {
		if rows = append(rows, entry...); len(rows) == cap(rows) {
			flush()
		}
	})
	flush()
	for i := 0; i < len(t.Identities) && err == nil; i++ {
		err = write(&tombstoneLine{Identity: t.Identities[i]})
	}
	for i := 0; i < len(t.Mounts) && err == nil; i++ {
		err = write(&tombstoneLine{Mount: t.Mounts[i]})
	}
	return err
}

// NewSet returns an empty Set. Call Add for each line and then Done.
func NewSet() *Set {
	return &Set{Issued: revocation.NewTable(), adding: revocation.NewTxn(revocation.NewTable())}
}

// Add parses the next line. It accepts only the exact encoding and order that Each produces.
func (t *Set) Add(line []byte) error {
	if len(line) > MaxLine {
		return badLine("longer than %d bytes", MaxLine)
	}
	l := new(tombstoneLine)
	if err := json.Unmarshal(line, l); err != nil {
		return badLine("malformed JSON")
	}
	if again, err := json.Marshal(l); err != nil || !bytes.Equal(again, line) {
		return badLine("not in canonical form")
	}
	if !l.single() {
		return badLine("must contain exactly one record")
	}
	at, err := t.addRecord(l)
	if err != nil {
		return err
	}
	if at.section < t.last.section || at.section == t.last.section && at.path <= t.last.path {
		return badLine("duplicate or out of order")
	}
	t.last = at
	return nil
}

func (l *tombstoneLine) single() bool {
	n := 0
	for _, there := range []bool{l.Destroyed != nil, l.Key != nil, l.Version != nil, l.Blocked != nil, l.Allowed != "", l.Issued != "", l.Identity != nil, l.Mount != nil} {
		if there {
			n++
		}
	}
	return n == 1
}

// addRecord validates and stores a line's record, and returns its sort key.
func (t *Set) addRecord(l *tombstoneLine) (position, error) {
	switch {
	case l.Destroyed != nil:
		d := l.Destroyed
		if !validNames(d.Mount, d.Name) || d.Last == 0 || len(d.KIDs) > keystate.MaxTombstoneKIDs {
			return position{}, badLine("destroyed key has an invalid name or versions")
		}
		t.Destroyed = append(t.Destroyed, &keystate.Tombstone{Mount: d.Mount, Name: d.Name, Last: d.Last, Destroyed: d.At, KIDs: d.KIDs})
		return position{1, string(keystate.AppendKeyPath(nil, d.Mount, d.Name))}, nil
	case l.Key != nil:
		k := l.Key
		if !validNames(k.Mount, k.Name) || k.Latest == 0 || k.MinAvailable > k.Latest || k.Issuer != "" && k.Issuer != k.Name {
			return position{}, badLine("key has an invalid name or versions")
		}
		if k.DeviceSince > k.Latest {
			return position{}, badLine("key moved to a device after its latest version")
		}
		if k.Approval != nil && !k.Approval.Valid() {
			return position{}, badLine("key has an invalid approval rule")
		}
		t.Keys = append(t.Keys, k)
		return position{2, string(keystate.AppendKeyPath(nil, k.Mount, k.Name))}, nil
	case l.Version != nil:
		v := l.Version
		if !validNames(v.Mount, v.Name) || v.Number == 0 || !v.State.Known() || !Ended(v.State) {
			return position{}, badLine("version is invalid, active or pending")
		}
		t.Versions = append(t.Versions, v)
		return position{3, string(keystate.AppendVersionPath(nil, v.Mount, v.Name, v.Number))}, nil
	case l.Blocked != nil:
		if l.Blocked.Name == "" || l.Blocked.Since <= 0 {
			return position{}, badLine("application lacks a name or block time")
		}
		t.Blocked = append(t.Blocked, l.Blocked)
		return position{4, l.Blocked.Name}, nil
	case l.Allowed != "":
		t.Allowed = append(t.Allowed, l.Allowed)
		return position{5, l.Allowed}, nil
	case l.Identity != nil:
		v := l.Identity
		if !validNames(v.Mount, v.Name) || v.Number == 0 || v.KID == "" {
			return position{}, badLine("identity lacks a valid name, version or kid")
		}
		t.Identities = append(t.Identities, v)
		return position{7, string(keystate.AppendVersionPath(nil, v.Mount, v.Name, v.Number))}, nil
	case l.Mount != nil:
		if l.Mount.UUID == "" {
			return position{}, badLine("mount lacks a uuid")
		}
		t.Mounts = append(t.Mounts, l.Mount)
		return position{8, l.Mount.UUID}, nil
	}
	return t.addIssued(l.Issued)
}

// validNames reports whether mount and name can identify a key. Neither may contain a slash or zero
// byte, which separate the parts of a stored path.
func validNames(mount, name string) bool {
	return mount != "" && name != "" && len(mount)+len(name) < 1024 && !strings.ContainsAny(mount+name, "/\x00")
}

func (t *Set) addIssued(text string) (position, error) {
	rows, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || len(rows) == 0 || len(rows)%revocation.EntrySize != 0 || len(rows) > EntriesPerLine*revocation.EntrySize {
		return position{}, badLine("revocation entries are truncated")
	}
	before := ""
	if t.last.section == 6 {
		if len(t.last.path) != EntriesPerLine*revocation.EntrySize {
			return position{}, badLine("revocation entries follow a line that was not full")
		}
		before = t.last.path[(EntriesPerLine-1)*revocation.EntrySize:][:16]
	}
	for e := range slices.Chunk(rows, revocation.EntrySize) {
		id := revocation.ID(e)
		if string(id[:]) <= before || !revocation.ValidEntry(e) {
			return position{}, badLine("revocation entries are invalid or out of order")
		}
		before = string(id[:])
		t.adding.PutEntry(e)
	}
	return position{6, string(rows)}, nil
}

// Done finishes parsing. It checks that every version belongs to a key in the Set and does not
// exceed that key's latest version number.
func (t *Set) Done() error {
	if t.adding != nil {
		t.Issued, t.adding = t.adding.Commit(), nil
	}
	latest := make(map[string]uint32, len(t.Keys))
	for _, k := range t.Keys {
		latest[string(keystate.AppendKeyPath(nil, k.Mount, k.Name))] = k.Latest
	}
	for _, v := range t.Versions {
		if v.Number > latest[string(keystate.AppendKeyPath(nil, v.Mount, v.Name))] {
			return badLine("version does not belong to a listed key")
		}
	}
	return nil
}
