package state

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

func wrappedHash(name string) []byte { sum := sha256.Sum256([]byte(name)); return sum[:] }

// putWrapped returns a command for an entry that lives for a minute.
func putWrapped(m *machine, name, owner string, size int) *PutWrapped {
	return &PutWrapped{Entry: wrapped.Entry{Hash: wrappedHash(name), Owner: owner, Path: "p", Created: m.now, TTL: 60, Sealed: make([]byte, size)}}
}

// A wrapped response is unwrapped at most once, whichever nodes propose it and however often.
func TestAWrappedResponseIsTakenOnce(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(putWrapped(m, "a", "o", 1))
	m.refused(putWrapped(m, "a", "o", 1), stateerr.ErrTokenExists)
	m.s = reread(t, m.s)
	sameAccessor := wrappedHash("a")
	sameAccessor[31]++
	m.refused(&TakeWrapped{sameAccessor}, stateerr.ErrTokenMissing)

	rewrap := putWrapped(m, "b", "o", 1)
	rewrap.Replaces = wrappedHash("a")
	m.ok(rewrap)
	m.refused(&TakeWrapped{wrappedHash("a")}, stateerr.ErrTokenMissing)
	rewrap.Entry.Hash = wrappedHash("c")
	m.refused(rewrap, stateerr.ErrTokenMissing)

	// Two nodes propose, and both resend after a change of leader.
	for _, again := range []bool{false, true} {
		for proposal, want := range []error{nil, stateerr.ErrTokenMissing} {
			_, err := m.send(&Numbered{Proposal: fmt.Appendf(nil, "unwrap %09d", proposal), Again: again, Command: &TakeWrapped{wrappedHash("b")}})
			if !errors.Is(err, want) {
				t.Errorf("proposal %d, resent %v: %v, want %v", proposal, again, err, want)
			}
		}
	}
}

func TestWrappedResponsesExpireByReplicatedTime(t *testing.T) {
	t.Parallel()
	m := raised(t)
	for i := range 1002 { // more than one command removes
		m.ok(putWrapped(m, fmt.Sprint(i), "o", 1))
	}
	if got := reread(t, m.s).NextExpiry(); got != m.now+minute {
		t.Errorf("next expiry %d, want %d", got, m.now+minute)
	}
	m.now += minute - 1
	m.ok(&RevokeWrapped{TakeWrapped{wrappedHash("0")}})
	m.now++
	before := m.s
	m.ok(&clusterstate.Tick{})
	for i := range 1002 {
		if hash := wrappedHash(fmt.Sprint(i)); m.s.Wrapped.ByHash(hash) != nil {
			m.s = before
			if _, err := m.do(&TakeWrapped{hash}); !errors.Is(err, stateerr.ErrTokenMissing) || m.s.Wrapped.Len() != 1 {
				t.Errorf("an expired entry that is still stored: %v, %d entries", err, m.s.Wrapped.Len())
			}
			break
		}
	}
	if m.ok(&clusterstate.Tick{}); m.s.Wrapped.Len() != 0 || m.s.NextExpiry() != 0 {
		t.Errorf("%d entries are left", m.s.Wrapped.Len())
	}
}

func TestLimitsOfWrappedResponses(t *testing.T) {
	t.Parallel()
	m := raised(t)
	entry := putWrapped(m, "", "", wrapped.MaxResponse).Entry // all entries share these bytes
	x := wrapped.Edit(new(btree.Batch), new(m.s.Wrapped))
	put := func(name, owner string, replaces []byte) error {
		e := entry
		e.Hash, e.Owner = wrappedHash(name), owner
		_, err := x.Put(&e, replaces, m.now, nil)
		return err
	}
	const perOwner = wrapped.MaxPerOwner / wrapped.MaxResponse
	for i := range wrapped.MaxTotal / wrapped.MaxResponse {
		owner := fmt.Sprint("owner ", i/perOwner)
		if err := put(fmt.Sprint(i), owner, nil); err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
		if i == perOwner-1 && put("more", owner, nil) != stateerr.ErrWrappedByCaller {
			t.Error("an owner exceeded its share")
		}
	}
	if err := put("more", "another", nil); err != stateerr.ErrWrappedFull {
		t.Errorf("a full table: %v", err)
	}
	if err := errors.Join(put("rewrapped", "owner 0", wrappedHash("0")), x.Take(wrappedHash("1"), m.now), put("more", "owner 0", nil)); err != nil {
		t.Errorf("a rewrap needs no room, and an unwrap frees some: %v", err)
	}
	for name, spoil := range map[string]func(c *PutWrapped){
		"hash": func(c *PutWrapped) { c.Entry.Hash = nil }, "owner": func(c *PutWrapped) { c.Entry.Owner = "" },
		"ttl": func(c *PutWrapped) { c.Entry.TTL = wrapped.MaxTTL + 1 }, "replaces": func(c *PutWrapped) { c.Replaces = []byte{1} },
		"size": func(c *PutWrapped) { c.Entry.Sealed = make([]byte, 2*wrapped.MaxResponse) },
	} {
		c := putWrapped(m, "a", "o", 1)
		if spoil(c); c.Validate() == nil {
			t.Errorf("a command with a bad %s is valid", name)
		}
	}
}

func TestNoRestoreBringsBackAWrappingToken(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(putWrapped(m, "used", "o", 1))
	backup := reread(t, m.s)
	m.ok(&TakeWrapped{wrappedHash("used")})
	m.ok(putWrapped(m, "newer", "o", 1))
	merged, _ := Merge(m.s, backup, nil)
	recovered, _ := disasterRestore(t, backup, nil)
	if backup.Wrapped.Len() != 1 || merged.Wrapped.Len() != 0 || recovered.Wrapped.Len() != 0 {
		t.Errorf("entries: %d in the backup, %d merged, %d recovered", backup.Wrapped.Len(), merged.Wrapped.Len(), recovered.Wrapped.Len())
	}
}
