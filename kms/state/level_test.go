package state

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestFeatureLevelOnlyRises(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	if got := m.s.Membership.Level; got != 0 {
		t.Fatalf("a cluster of an earlier release is at level %d", got)
	}
	m.refused(&SetClusterLevel{Level: 1, Version: 2}, stateerr.ErrMembershipChanged)
	m.ok(&SetClusterLevel{Level: 1, Version: 1})
	m.refused(&SetClusterLevel{Level: 1, Version: 2}, stateerr.ErrLevelFalls)
	m.refused(&SetClusterLevel{Level: 0, Version: 2}, stateerr.ErrLevelFalls)
	// A membership change invalidates a SetClusterLevel built before it, because a new member might
	// not support the feature level.
	m.ok(&clusterstate.SetMembership{Version: 2})
	m.refused(&SetClusterLevel{Level: 2, Version: 2}, stateerr.ErrMembershipChanged)
	if got := m.s.Membership; got.Level != 1 || got.Version != 2 {
		t.Errorf("level %d, roster %d", got.Level, got.Version)
	}
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	if again, err := Read(&buf, Sequential); err != nil || again.Membership.Level != 1 {
		t.Errorf("a snapshot has another level (%v)", err)
	}
	// Setting a feature level above the highest that this build knows is reported as corruption,
	// which stops the node.
	n := &Numbered{Epoch: m.s.Epoch, Seq: m.s.Seq + 1, At: m.s.Time, Command: &SetClusterLevel{Level: Level + 1, Version: 3}}
	if corruption := (*stateerr.Corruption)(nil); !func() bool { _, _, err := Apply(m.s, m.s.Index+1, n); return errors.As(err, &corruption) }() {
		t.Error("a level that this build does not know was taken")
	}
}

// The feature level of a released command never changes. A new command needs this build's Level.
func TestEveryCommandHasALevel(t *testing.T) {
	t.Parallel()
	for k := KindGenesis; k < 1000; k++ {
		c, known := newCommand(k)
		if !known {
			continue
		}
		want := uint64(0) // command kinds up to 48 existed in release 0.3.0, so they need only feature level 0
		if k > 48 && k != KindSetClusterLevel {
			want = 1
		}
		if k > 62 { // kinds above 62 were added after release 0.4.0
			want = 2
		}
		if k >= KindResealKeys {
			want = 4
		}
		if k >= KindPutClient {
			want = 5
		}
		if k > KindTurnRefresh {
			want = feature.Mounts
		}
		if k > KindDeleteMount {
			want = 7
		}
		if k >= KindRevokePath {
			want = 8
		}
		if k >= KindPutExternalConfig {
			want = feature.ExternalAuth
		}
		if k >= KindPutForeign {
			want = feature.ForeignIssuers
		}
		if k >= KindPutOpenPGP {
			want = feature.Approvals
		}
		if got := LevelOf(c); got != want || got > Level {
			t.Errorf("command kind %d needs level %d, want %d of at most %d", k, got, want, Level)
		}
	}
}

func TestAutopilotConfigPersists(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	if got := m.s.AutopilotNow(); got != clusterstate.DefaultAutopilot() {
		t.Errorf("at first %+v", got)
	}
	want := clusterstate.Autopilot{Cleanup: true, DeadAfter: 60e9, LastContact: 1e9, MaxTrailing: 7, MinQuorum: 3}
	m.ok(&clusterstate.SetAutopilot{Config: want})
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	again, err := Read(&buf, Sequential)
	if err != nil || again.AutopilotNow() != want || m.s.AutopilotNow() != want {
		t.Errorf("%+v, from a snapshot %+v (%v)", m.s.AutopilotNow(), again.AutopilotNow(), err)
	}
}

// Snapshots and staged backups use a format that every member at the cluster's level can read.
func TestSnapshotFormatFollowsFeatureLevel(t *testing.T) {
	t.Parallel()
	if formatLevel(oldestSnapshot) != 0 || formatLevel(4) != 1 || formatLevel(5) != 2 || formatLevel(6) != 5 || formatLevel(7) != 6 || formatLevel(8) != 8 || formatLevel(snapshotFormat+1) != Level {
		t.Error("a format has another level")
	}
	for level := range Level + 1 {
		if format := formatAt(level); formatLevel(format) > max(1, level) {
			t.Errorf("at level %d snapshots have format %d, which not every member reads", level, format)
		}
	}
	older, newer := &State{ClusterTable: ClusterTable{Membership: clusterstate.Membership{Level: 1}}}, &State{ClusterTable: ClusterTable{Membership: clusterstate.Membership{Level: 2}}}
	if err := MayRestore(older, newer, true); err != stateerr.ErrNewerBackup {
		t.Errorf("a backup that older members cannot read: %v", err)
	}
	if err := MayRestore(newer, older, true); err != nil {
		t.Errorf("an older backup: %v", err)
	}
}

// A member at feature level 2 stops if a command or backup has an unknown field. Fields added at
// level 3 must therefore never be sent to such a member.
func TestFieldsOfLevel3ReachNoMemberOfLevel2(t *testing.T) {
	t.Parallel()
	basis := stored.BasedOn(&mounts.Mount{})
	with, without := keystate.KeyVersion{FormerTTL: 60, Fingerprint: hash("secret")}, keystate.KeyVersion{FormerTTL: 60}
	for c, want := range map[Command]Command{
		&keystate.DeleteKey{Grace: 1, Basis: basis}:       &keystate.DeleteKey{Grace: 1},
		&issuerstate.DeleteIssuer{Grace: 1, Basis: basis}: &issuerstate.DeleteIssuer{Grace: 1},
		&ConfigMount{Grace: 1, Basis: basis}:              &ConfigMount{Grace: 1},
		&issuerstate.CreateIssuer{Version: with}:          &issuerstate.CreateIssuer{Version: without},
		&issuerstate.RotateIssuer{Version: with}:          &issuerstate.RotateIssuer{Version: without},
	} {
		if got := At(c, 2); !reflect.DeepEqual(got, want) || LevelOf(c) != 3 || At(c, 3) != c {
			t.Errorf("%T needs level %d, and is %+v at level 2", c, LevelOf(c), got)
		}
	}
	cluster, backup := &State{ClusterTable: ClusterTable{Membership: clusterstate.Membership{Level: 2}}}, &State{ClusterTable: ClusterTable{Membership: clusterstate.Membership{Level: 3}}}
	if err := MayRestore(cluster, backup, true); err != stateerr.ErrNewerBackup {
		t.Errorf("a backup of level 3: %v", err)
	}
}
