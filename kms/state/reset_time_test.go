package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

const year = 365 * day

func TestGoldenCommandWithADistance(t *testing.T) {
	t.Parallel()
	golden(t, "ahead", &Numbered{
		Epoch: 3, Seq: 300, At: 1790000000000000000, Ahead: year, Proposal: []byte("0123456789abcdef"),
		Command: &clusterstate.Tick{},
	})
}

func TestInvalidDistanceIsCorruption(t *testing.T) {
	t.Parallel()
	for _, ahead := range []int64{-second, second + 1} {
		encoded, err := Encode(&Numbered{Ahead: ahead, Command: &clusterstate.Tick{}})
		if err != nil {
			t.Fatal(err)
		}

		var corruption *stateerr.Corruption
		if _, err := Decode(encoded); !errors.As(err, &corruption) {
			t.Errorf("decoding a distance of %d: %v", ahead, err)
		}
	}
}

// A step that is older than the wrong time must not run early, and a newer one must not wait for the clock.
func TestStepsRunByTheClockThatDatedThem(t *testing.T) {
	t.Parallel()
	m := raised(t)
	today := m.now
	hourly := func(name string) {
		m.ok(createKey(name, 1))
		m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, AutoRotate: new(int64(3600))})
		m.issue(name+"-issuer", "u-"+name)
		m.ok(&issuerstate.ConfigIssuer{Name: name + "-issuer", Period: new(int64(3600))})
	}
	hourly("before")
	m.now += year
	hourly("after")
	if _, err := m.send(&Numbered{Ahead: year, Command: &clusterstate.Tick{}}); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"before", "after"} {
		key := m.s.Key(testMount, name)
		if m.s.RotationDue(key, today+3599*second) {
			t.Errorf("the key %q rotates early", name)
		}
		if !m.s.RotationDue(key, today+3600*second) {
			t.Errorf("the key %q rotates late", name)
		}
	}

	var due []int64
	m.s.EachDueAt(today, func(d Due) { due = append(due, d.At) })
	if len(due) != 2 {
		t.Fatalf("%d steps are scheduled, want 2", len(due))
	}
	if due[0] != due[1] {
		t.Errorf("the issuers rotate %d s apart", (due[0]-due[1])/second)
	}
}

// withFutureTimes returns a cluster that has made changes a year ahead, and the real time.
func withFutureTimes(t *testing.T) (g *granting, today int64) {
	g = newGranting(t)
	today = g.now + 60*second
	g.now += year

	for _, name := range []string{"web", "paused", "deleted"} {
		g.ok(createKey(name, 1))
	}
	g.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", AutoRotate: new(int64(3600))})
	g.ok(setState("paused", 1, keystate.Suspended))
	g.ok(&keystate.ConfigKey{Mount: testMount, Name: "deleted", DeletionAllowed: new(true)})
	g.ok(&keystate.DeleteKey{Mount: testMount, Name: "deleted", Grace: 30 * day})
	g.begin(ann)
	g.ok(revoking(g.acme, g.ofUser(ann.user), g.ofClient(ann.client)))
	return g, today
}

func resetTimeTo(t *testing.T, backup *State, now int64) *machine {
	t.Helper()
	s, _, err := DisasterRestore(backup, &DisasterRestoreParams{
		Now: now, ResetTime: true, Term: 7, MembershipVersion: 9,
		Tombstones: throughText(t, backup.Tombstones()),
		Known:      Position{backup.Generation, backup.Index, backup.Epoch, backup.Time},
		Root:       authstate.Token{Hash: hash("new-root"), Accessor: "acc-new", Policies: []string{"root"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return &machine{t: t, s: throughSnapshot(t, s), index: s.Index, now: now}
}

func TestResetTimeMovesSchedulesToThePresent(t *testing.T) {
	t.Parallel()
	old, today := withFutureTimes(t)
	m := resetTimeTo(t, old.s, today)

	if m.s.Time != today {
		t.Errorf("the time is %d, want %d", m.s.Time, today)
	}
	if left := m.s.Key(testMount, "deleted").DestroyAt - today; left < 30*day-second || left > 30*day {
		t.Errorf("the grace period has %d s left, want 30 days", left/second)
	}

	m.refused(&EnableRestored{Mount: testMount, Name: "paused"}, stateerr.ErrNotRestored)
	m.ok(&EnableRestored{Mount: testMount, Name: "web"})
	if !m.s.RotationDue(m.s.Key(testMount, "web"), today+3600*second) {
		t.Error("the key doesn't rotate an hour after the reset")
	}
}

func TestResetTimeLetsRevokedUsersLogInAgain(t *testing.T) {
	t.Parallel()
	old, today := withFutureTimes(t)
	g := &granting{resetTimeTo(t, old.s, today), old.acme}
	if reached := g.s.TimeReset().Reached; reached <= old.s.Time/second {
		t.Errorf("the reset revokes JWTs only up to %d", reached)
	}

	g.after(1)
	g.begin(ann)
	g.merge(old.s) // a backup from before the reset
	if g.family(ann) == nil {
		t.Error("merging an old backup ended a login from after the reset")
	}
	if before := g.revokedBefore(ann); before > today/second {
		t.Errorf("the user's tokens are revoked for %d more seconds", before-today/second)
	}
}

func TestTombstonesKeepAResetOfTheTime(t *testing.T) {
	t.Parallel()
	old, today := withFutureTimes(t)
	repaired := resetTimeTo(t, old.s, today).s

	again, _ := disasterRestore(t, old.s, repaired)
	if got, want := again.TimeReset(), repaired.TimeReset(); got != want {
		t.Errorf("the reset is %+v, want %+v", got, want)
	}
}
