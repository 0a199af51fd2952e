package state

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func TestRestoredRateLimitsFollowTheirMount(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(enable("a", "transit/a/", mounts.TransitMount))
	want := map[string]string{"transit/a": "b", "transit/a/sign/*": "b/sign/*", "transit/ab": "transit/ab", "transit/": "transit/", "": ""}
	for path := range want {
		m.ok(&authstate.PutQuota{Quota: authstate.Quota{Name: "q" + path, Path: path, Rate: 1, Interval: 1}})
	}
	backup := backupOf(t, m.s)
	m.ok(&MoveMount{UUID: "a", To: "b/", Basis: m.basisOf("a")})
	merged, _ := Merge(m.s, backup, hash("root"))
	for _, s := range []*State{m.s, merged} {
		s.Quotas(func(q *authstate.Quota) {
			if q.Path != want[q.Name[1:]] {
				t.Errorf("the limit for %q is at %q", q.Name[1:], q.Path)
			}
		})
	}
}

func TestRestoredGracePeriodFollowsItsMount(t *testing.T) {
	t.Parallel()
	const month = int64(30 * 24 * time.Hour)
	move := func(m *machine) { m.ok(&MoveMount{UUID: "a", To: "b/", Basis: m.basisOf("a")}) }
	disable := func(m *machine) { m.ok(&DeleteMount{UUID: "a", Grace: month, Basis: m.basisOf("a")}) }
	shorten := func(m *machine) { m.ok(&ConfigMount{UUID: "a", Grace: mounts.NoGrace}) }
	for name, steps := range map[string]struct{ before, after []func(*machine) }{
		"moved":     {nil, []func(*machine){move, shorten}},
		"disabled":  {nil, []func(*machine){shorten, disable}},
		"undeleted": {[]func(*machine){disable}, []func(*machine){move, shorten}},
	} {
		for level, want := range map[uint64]int64{feature.MergedGraceOfMovedMounts - 1: mounts.NoGrace, feature.MergedGraceOfMovedMounts: month} {
			m := AtLevel(t, level)
			m.ok(enable("a", "a/", mounts.TransitMount))
			m.ok(keyAt("a", "web"))
			m.ok(&ConfigMount{UUID: "a", Grace: month})
			for _, step := range steps.before {
				step(m)
			}
			backup := backupOf(t, m.s)
			for _, step := range steps.after {
				step(m)
			}
			merged, changes := Merge(m.s, backup, hash("root"))
			own, got := m.s.mounts.Find("a"), merged.mounts.Find("a")
			if got.Grace != want || got.Path != own.Path || got.Deleted != own.Deleted {
				t.Errorf("%s at level %d: got %+v, want the grace period %d", name, level, got, want)
			}
			if reported := changeOf(changes, "settings").Changed.Count == 1; reported != (want == month) {
				t.Errorf("%s at level %d: reported as changed: %v", name, level, reported)
			}
		}
	}
}

func TestLostKeyOfALostMountIsNotTakenForAnother(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(createKey("web", 1))
	backup := backupOf(t, m.s)
	m.ok(enable("later", "eu/", mounts.TransitMount))
	m.ok(keyAt("later", "web"))
	if _, report := disasterRestore(t, backup, m.s); !slices.Equal(report.LostKeys, []string{"later/web"}) {
		t.Errorf("lost keys: %v", report.LostKeys)
	}
}

func TestUndeletedMountCountsTowardsTheLimit(t *testing.T) {
	t.Parallel()
	m := raised(t)
	tx := newTxn(m.s)
	for i := 1; i < mounts.Max; i++ {
		tx.mounts.Put(&mounts.Mount{UUID: fmt.Sprint(i), Path: fmt.Sprint(i, "/"), Type: mounts.TransitMount, Enabled: 1})
	}
	tx.mounts.Put(&mounts.Mount{UUID: "x", Path: "x/", Type: mounts.TransitMount, Enabled: 1, Deleted: 1})
	m.s = tx.commit()
	if _, err := m.do(&MoveMount{UUID: "x", To: "x/", Basis: m.basisOf("x")}); err != stateerr.ErrTooManyMounts {
		t.Errorf("one more than the limit: %v", err)
	}
	if _, err := m.do(&MoveMount{UUID: "1", To: "y/", Basis: m.basisOf("1")}); err != nil {
		t.Errorf("a move at the limit: %v", err)
	}
}
