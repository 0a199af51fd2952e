package state

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// applyRandom applies a random number of commands drawn from next.
func applyRandom(rt *rapid.T, m *machine, label string, next func(*rapid.T, *State) Command) {
	for range rapid.IntRange(0, 40).Draw(rt, label) {
		c := next(rt, m.s)
		m.now += rapid.Int64Range(0, 50).Draw(rt, "dt")
		if rapid.IntRange(0, 15).Draw(rt, "leap") == 0 {
			m.now += 30e9 // jump 30 seconds, so that a pending issuer key version can become due for activation
		}
		_, _ = m.do(c)
	}
}

// TestMergeNeverUndoesRevocations checks on random clusters that merging a backup never undoes a
// revocation. In half the cases the backup has writes that the cluster lacks, as after a recovery
// that lost writes.
func TestMergeNeverUndoesRevocations(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := newMachine(t)
		if rapid.Bool().Draw(rt, "upgraded") {
			m = upgraded(t)
		}
		m.ok(token("caller", "root", 0))
		mergeRandom(rt, m, randomCommand)
	})
}

// TestMergeKeepsSigningVersions runs mergeCheck on histories that take one issuer and one transit key
// through every version state.
func TestMergeKeepsSigningVersions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := upgraded(t)
		m.ok(token("caller", "root", 0))
		m.ok(createIssuer("acme", 1))
		m.ok(createKey("web", 1))
		m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(20))})
		mergeRandom(rt, m, randomRotation)
	})
}

// randomRotation returns a command that changes a version of the issuer acme or the key web.
func randomRotation(rt *rapid.T, s *State) Command {
	return randomRotationOf(rt, s.Key(testMount, rapid.SampledFrom([]string{"acme", "web"}).Draw(rt, "name")))
}

func randomRotationOf(rt *rapid.T, k *keystate.Key) Command {
	name := k.Name
	next := version(name, k.Latest+1)
	next.KID += rapid.SampledFrom([]string{"", "", "", "x"}).Draw(rt, "kid") // sometimes the cluster and the backup get different keys under one version number
	number := rapid.Uint32Range(k.MinAvailable, k.Latest).Draw(rt, "number")
	kind := rapid.SampledFrom([]string{"rotate", "rotate", "activate", "activate", "activate", "cancel", "compromise", "unpublish", "move", "move"}).Draw(rt, "kind")
	switch {
	case kind == "move":
		return &SetVersionState{Mount: testMount, Name: name, Issuer: k.Issuer, Number: number, State: rapid.SampledFrom(keystate.VersionStates()).Draw(rt, "state")}
	case kind == "rotate" && k.Issuer == "":
		return &keystate.RotateKey{Version: next}
	case kind == "activate" && k.Issuer == "":
		return &keystate.ActivateVersion{Mount: testMount, Name: name, Number: k.Latest}
	case k.Issuer == "":
		return &clusterstate.Tick{}
	case kind == "rotate":
		return &issuerstate.RotateIssuer{Issuer: name, Version: next}
	case kind == "activate":
		return &issuerstate.ActivateIssuer{Issuer: name, Number: k.Latest}
	case kind == "cancel":
		return &issuerstate.CancelRotation{Issuer: name}
	case kind == "unpublish":
		return &issuerstate.UnpublishVersion{Issuer: name, Number: number}
	}
	return &issuerstate.CompromiseVersion{Issuer: name, Number: number, Next: &next}
}

// mergeRandom applies random commands to produce a cluster state and a backup with a common past.
// It then merges the two and checks the result.
func mergeRandom(rt *rapid.T, m *machine, next func(*rapid.T, *State) Command) {
	applyRandom(rt, m, "before", next)
	twin := *m
	if rapid.Bool().Draw(rt, "forked") {
		applyRandom(rt, &twin, "lost", next)
	}
	backup := backupOf(rt, twin.s)
	applyRandom(rt, m, "since", next)
	merged, _ := Merge(m.s, backup, hash("caller"))
	law := &mergeCheck{rt: rt, cur: m.s, b: backup, got: merged}
	law.numbers()
	law.tombstones()
	law.versions()
	law.credentials()
	law.issued()
	law.signers()
	law.idempotent()
}

// mergeCheck checks the properties that every merge must have.
type mergeCheck struct {
	rt          *rapid.T
	cur, b, got *State
}

func (l *mergeCheck) numbers() {
	g, c := l.got, l.cur
	if g.Index != c.Index || g.Epoch != c.Epoch || g.Seq != c.Seq || g.Time != c.Time || g.Term != c.Term || g.Generation != c.Generation ||
		g.SealRevision != c.SealRevision || g.Membership.Version != c.Membership.Version || g.Cluster.ID != c.Cluster.ID {
		l.rt.Fatalf("the numbers changed: %d.%d at %d", g.Epoch, g.Seq, g.Index)
	}
	for _, name := range l.b.PolicyNames() {
		if p := g.Policy(name); p == nil || p.Text != l.b.Policy(name).Text {
			l.rt.Fatalf("the policy %s did not come back", name)
		}
	}
}

func (l *mergeCheck) tombstones() {
	for _, from := range []*State{l.cur, l.b} {
		btree.Walk(from.TombstoneTree.Root(), func(path []byte, was *keystate.Tombstone) bool {
			now, ok := l.got.TombstoneTree.Get(path)
			if !ok || now.Last < was.Last {
				l.rt.Fatalf("the tombstone of %s fell from %d to %v", was.Name, was.Last, now)
			}
			for _, kid := range was.KIDs {
				if !now.HasKID(kid) {
					l.rt.Fatalf("the tombstone of %s forgot %s", was.Name, kid)
				}
			}
			return false
		})
	}
}

// versions checks that no key version is lost or becomes more usable, and that encryption counts
// never decrease.
func (l *mergeCheck) versions() {
	btree.Walk(l.got.VersionTree.Root(), func(path []byte, v *keystate.KeyVersion) bool {
		own, had := l.cur.VersionTree.Get(path)
		k := l.got.Key(v.Mount, v.Name)
		if k == nil {
			l.rt.Fatalf("%s:%d has no key", v.Name, v.Number)
		}
		if t := l.cur.Tombstone(v.Mount, v.Name); t != nil && v.Number <= t.Last {
			l.rt.Fatalf("%s:%d is back, and was destroyed", v.Name, v.Number)
		}
		if ownKey := l.cur.Key(v.Mount, v.Name); !had && ownKey != nil && v.Number <= ownKey.Latest {
			l.rt.Fatalf("%s:%d is back, and was trimmed or destroyed", v.Name, v.Number)
		}
		if t := l.b.Tombstone(v.Mount, v.Name); t != nil && v.Number <= t.Last && v.Created < t.Destroyed && len(v.Sealed) != 0 && k.Created <= t.Destroyed {
			l.rt.Fatalf("%s:%d lives, and the backup knows that it was destroyed", v.Name, v.Number)
		}
		if !had {
			return false
		}
		if keystate.LifecycleRank(v.State) < keystate.LifecycleRank(own.State) || own.State == keystate.Suspended && (v.State.Produces() || v.State.Accepts()) || len(own.Sealed) == 0 && len(v.Sealed) != 0 {
			l.rt.Fatalf("%s:%d was %s and is %s", v.Name, v.Number, own.State, v.State)
		}
		if v.Encryptions < own.Encryptions || v.RemoveAt < own.RemoveAt {
			l.rt.Fatalf("%s:%d counts %d encryptions, was %d", v.Name, v.Number, v.Encryptions, own.Encryptions)
		}
		return false
	})
	btree.Walk(l.cur.VersionTree.Root(), func(path []byte, own *keystate.KeyVersion) bool {
		if own.State == keystate.Destroyed {
			return false
		}
		if t := l.b.Tombstone(own.Mount, own.Name); t != nil && own.Number <= t.Last {
			return false // the backup records the version as destroyed
		}
		if v, there := l.got.VersionTree.Get(path); !there || v.KID != own.KID {
			l.rt.Fatalf("%s:%d is lost", own.Name, own.Number)
		}
		return false
	})
	l.cur.Keys(func(own *keystate.Key) {
		k := l.got.Key(own.Mount, own.Name)
		switch {
		case k == nil && l.b.Tombstone(own.Mount, own.Name) == nil:
			l.rt.Fatalf("the key %s is lost", own.Name)
		case k == nil || k.Created != own.Created: // the backup records the key as destroyed
		case k.Latest < own.Latest || k.MinDecryption < own.MinDecryption || k.MinEncryption < own.MinEncryption || k.MinAvailable < own.MinAvailable || own.Deleted != 0 && k.Deleted == 0:
			l.rt.Fatalf("the key %s may do more: %+v, was %+v", own.Name, k, own)
		case k.MinDecryption > k.SignerNumber() || k.MinEncryption > k.SignerNumber() && k.Issuer == "":
			l.rt.Fatalf("the key %s is outside of its minima: %+v", own.Name, k)
		}
	})
}

// signers checks that a key can sign after the merge if it could sign in both the cluster and the
// backup. The exception is a key whose signing version an operator took out of use.
func (l *mergeCheck) signers() {
	if l.cur.Membership.Level < 2 {
		return
	}
	l.cur.Keys(func(own *keystate.Key) {
		k, o := l.got.Key(own.Mount, own.Name), l.b.Key(own.Mount, own.Name)
		if k == nil || k.Created != own.Created || o == nil || o.Created != own.Created {
			return
		}
		was, theirs, now := l.cur.Version(own.Mount, own.Name, own.SignerNumber()), l.b.Version(o.Mount, o.Name, o.SignerNumber()), l.got.Version(k.Mount, k.Name, k.SignerNumber())
		if was == nil || was.State != keystate.Active || theirs == nil || theirs.State != keystate.Active {
			return // the key already could not sign in the cluster or in the backup
		}
		ended := l.b.Version(own.Mount, own.Name, was.Number)
		onPurpose := ended != nil && ended.KID == was.KID && !keystate.SurvivesBackup(was, own, ended) && (ended.Retired != 0 || ended.Compromised != 0)
		if v := l.got.Version(o.Mount, o.Name, theirs.Number); onPurpose && (v == nil || v.KID != theirs.KID || v.State != keystate.Active) {
			return // an operator disabled the signing version, and its replacement from the backup is unusable
		}
		if now == nil || now.State != keystate.Active {
			l.rt.Fatalf("%s does not sign any more: version %d is %+v; it was %+v, and %+v in the backup", k.Name, k.SignerNumber(), now, was, theirs)
		}
		if k.Issuer == "" {
			return
		}
		l.got.EachVersion(k, func(v *keystate.KeyVersion) {
			if v.Number != now.Number && (v.State == keystate.Active || v.State == keystate.Suspended && v.Retired == 0) {
				l.rt.Fatalf("%s:%d is %s beside the version that signs, %d", v.Name, v.Number, v.State, now.Number)
			}
		})
	})
}

func (l *mergeCheck) credentials() {
	btree.Walk(l.got.TokenTree.Root(), func(hash []byte, t *authstate.Token) bool {
		if own := l.cur.Token(hash); own == nil || !msgpack.Equal(own, t) {
			l.rt.Fatalf("the token %s is back", t.Accessor)
		}
		if l.b.Token(hash) == nil && t.Accessor != "acc-caller" && t.Accessor != "acc-root" {
			l.rt.Fatalf("the token %s, made since, is still there", t.Accessor)
		}
		if len(t.Parent) != 0 && l.got.Token(t.Parent) == nil {
			l.rt.Fatalf("the token %s has no parent", t.Accessor)
		}
		return false
	})
	if l.cur.Token(hash("caller")) != nil && l.got.Token(hash("caller")) == nil {
		l.rt.Fatalf("the caller is locked out")
	}
	btree.Walk(l.got.SecretIDTree.Root(), func(path []byte, s *authstate.SecretID) bool {
		_, both := l.b.SecretIDTree.Get(path)
		if own, had := l.cur.SecretIDTree.Get(path); !had || !both || !msgpack.Equal(own, s) {
			l.rt.Fatalf("the secret id %s is there", s.Accessor)
		}
		return false
	})
	for _, from := range []*State{l.cur, l.b} {
		btree.Walk(from.ApplicationTree.Root(), func(path []byte, was *authstate.Application) bool {
			if a, ok := l.got.ApplicationTree.Get(path); !ok || was.Blocked != 0 && a.Blocked == 0 {
				l.rt.Fatalf("the application %s: %+v", was.Name, a)
			}
			return false
		})
	}
	btree.Walk(l.got.AppRoleTree.Root(), func(path []byte, r *authstate.AppRole) bool {
		if own, had := l.cur.AppRoleTree.Get(path); r.NoSecretID && (!had || !own.NoSecretID) {
			l.rt.Fatalf("the role %s no longer requires a secret id", r.Name)
		}
		if own, had := l.cur.AppRoleTree.Get(path); had && l.cur.Membership.Level >= 2 && own.Application != "" {
			if a := l.cur.Application(own.Application); a.Blocked != 0 && r.Application != a.Name {
				l.rt.Fatalf("the role %s left the blocked application %s", r.Name, a.Name)
			}
		}
		if r.Application != "" && l.got.Application(r.Application) == nil {
			l.rt.Fatalf("the role %s is of an application that is not there", r.Name)
		}
		return false
	})
}

func (l *mergeCheck) issued() {
	for _, from := range []*State{l.cur, l.b} {
		from.revocations.Each(func(e []byte) {
			if revocation.UntilOf(e) <= revocation.FloorMinutes(l.cur.Time) {
				return
			}
			until, mark, ok := l.got.revocations.Get((*revocation.ID)(e))
			was := revocation.MarkOf(e)
			if !ok || until < revocation.UntilOf(e) || was&^mark&revocation.MarkFlags != 0 || mark.RevokedBefore() < was.RevokedBefore() {
				l.rt.Fatalf("a revocation entry was lost or weakened")
			}
		})
	}
}

// idempotent checks that the result survives a snapshot and that a second merge changes nothing.
func (l *mergeCheck) idempotent() {
	first, _ := l.got.Digest()
	read := reread(l.rt, l.got)
	if d, _ := read.Digest(); d != first {
		l.rt.Fatalf("the merged state reads back as another")
	}
	for desc, lens := range map[string][2]int{
		"deleted": {l.got.DeletedIndex.Len(), read.DeletedIndex.Len()}, "accessors": {l.got.AccessorIndex.Len(), read.AccessorIndex.Len()},
		"groups": {len(groupedHeads(l.got)), len(groupedHeads(read))}, "expiries": {l.got.TokenExpiryIndex.Len(), read.TokenExpiryIndex.Len()},
		"role ids": {l.got.RoleIDIndex.Len(), read.RoleIDIndex.Len()}, "secret expiries": {l.got.SecretExpiryIndex.Len(), read.SecretExpiryIndex.Len()},
		"entries": {l.got.CountIssued().All(), read.CountIssued().All()},
	} {
		if lens[0] != lens[1] {
			l.rt.Fatalf("the index of %s has %d entries, and %d when read back", desc, lens[0], lens[1])
		}
	}
	again, _ := Merge(l.got, l.b, hash("caller"))
	if d, _ := again.Digest(); d != first {
		l.rt.Fatalf("the merge is not idempotent")
	}
}
