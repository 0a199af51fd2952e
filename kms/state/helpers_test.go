package state

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// raise upgrades the cluster to this build's feature level.
func (m *machine) raise() {
	m.t.Helper()
	m.ok(&SetClusterLevel{Level: Level, Version: m.s.Membership.Version + 1})
}

const day = 24 * 3600 * second

// raised returns a machine at this build's feature level, with its clock set to a date in 2026.
func raised(t testing.TB) *machine {
	m := newMachine(t)
	m.now = 1_790_000_000 * second
	m.ok(&SetClusterLevel{Level: Level, Version: m.s.Membership.Version + 1})
	return m
}

func reread(t interface{ Fatalf(string, ...any) }, s *State) *State {
	var buf bytes.Buffer
	if err := s.Write(&buf); err != nil {
		t.Fatalf("%v", err)
	}
	read, err := Read(&buf, Sequential)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return read
}

const minute = int64(time.Minute)

// backupOf encodes s as a backup and returns the decoded copy.
func backupOf(t interface{ Fatalf(string, ...any) }, s *State) *State {
	var buf bytes.Buffer
	if err := s.Restorable(&buf); err != nil {
		t.Fatalf("%v", err)
	}
	b, err := Read(&buf, Sequential)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return b
}

// upgraded returns a new machine at this build's feature level.
func upgraded(t testing.TB) *machine {
	m := newMachine(t)
	m.ok(&SetClusterLevel{Level: Level, Version: m.s.Membership.Version + 1})
	return m
}

const second = int64(1e9)

const testMount = "0f4b8f3e-0000-4000-8000-000000000001"

func secret(b byte) stored.Secret { return stored.SecretOf(bytes.Repeat([]byte{b}, 32)) }

func hash(s string) []byte { return append(make([]byte, 32-len(s)), s...) }

func genesis() *Genesis {
	return &Genesis{
		Cluster: clusterstate.Cluster{ID: "c0000000-0000-4000-8000-000000000001", Name: "test", Created: 1, TokenKey: secret(1), AuditKey: secret(2)},
		Mount:   mounts.Mount{UUID: testMount, Path: "transit/", Type: "transit"},
		Default: authstate.Policy{Name: "default", Text: "# none"},
		Root:    authstate.Token{Hash: hash("root"), Accessor: "acc-root", Policies: []string{"root"}},
	}
}

// machine is a test harness that gives commands their sequence numbers and applies them.
type machine struct {
	t     testing.TB
	s     *State
	index uint64
	seq   uint64
	now   int64
}

func newMachine(t testing.TB) *machine {
	m := &machine{t: t, s: New(), now: 100}
	m.ok(genesis())
	return m
}

func (m *machine) do(c Command) (any, error) {
	m.t.Helper()
	return m.send(&Numbered{Proposal: fmt.Appendf(nil, "proposal %07d", m.seq), Command: c})
}

// send gives n its sequence number, encodes and decodes it, and applies it.
func (m *machine) send(n *Numbered) (any, error) {
	m.t.Helper()
	m.index++
	m.seq++
	n.Epoch, n.Seq, n.At = m.s.Epoch, m.seq, m.now
	b, err := Encode(n)
	if err != nil {
		m.t.Fatal(err)
	}
	if n, err = Decode(b); err != nil {
		m.t.Fatal(err)
	}
	next, result, err := Apply(m.s, m.index, n)
	m.s = next
	return result, err
}

func (m *machine) ok(c Command) any {
	m.t.Helper()
	r, err := m.do(c)
	if err != nil {
		m.t.Fatalf("%T: %v", c, err)
	}
	return r
}

func (m *machine) refused(c Command, want error) {
	m.t.Helper()
	before, _ := m.s.Digest()
	was := m.s
	if _, err := m.do(c); !errors.Is(err, want) {
		m.t.Fatalf("%T: got %v, want %v", c, err, want)
	}
	if m.s.Index == was.Index {
		m.t.Fatalf("%T: a refused command must still advance the index", c)
	}
	after := *m.s
	after.Index, after.Seq, after.Time, after.TermUses = was.Index, m.seq-1, was.Time, was.TermUses
	after.Dedup.Proposals = was.Dedup.Proposals // a refused command does record its outcome here, so leave that out of the comparison
	if got, _ := after.Digest(); got != before {
		m.t.Fatalf("%T: a refused command left a trace", c)
	}
}

func version(name string, n uint32) keystate.KeyVersion {
	return keystate.KeyVersion{Mount: testMount, Name: name, Number: n, Type: keystate.ECDSAP256, State: keystate.Active, KID: fmt.Sprint(name, n), Sealed: []byte("sealed")}
}

func createKey(name string, n uint32) *keystate.CreateKey {
	return &keystate.CreateKey{Key: keystate.Key{Mount: testMount, Name: name, Type: keystate.ECDSAP256}, Version: version(name, n)}
}

func ptr[T any](v T) *T { return &v }

func token(name, parent string, expire int64) *authstate.CreateToken {
	c := &authstate.CreateToken{Token: authstate.Token{Hash: hash(name), Accessor: "acc-" + name, Policies: []string{"default"}, Expire: expire, TTL: 1}}
	if parent != "" {
		c.Token.Parent = hash(parent)
	}
	return c
}

func randomCommand(rt *rapid.T, s *State) Command {
	name := rapid.SampledFrom([]string{"a", "ab", "b"}).Draw(rt, "name")
	switch rapid.IntRange(0, 48).Draw(rt, "kind") {
	case 0:
		return createKey(name, s.FirstVersion(testMount, name))
	case 1:
		latest := uint32(0)
		if k := s.Key(testMount, name); k != nil {
			latest = k.Latest
		}
		return &keystate.RotateKey{Version: version(name, latest+1)}
	case 2:
		return &keystate.ConfigKey{Mount: testMount, Name: name, DeletionAllowed: ptr(rapid.Bool().Draw(rt, "allowed"))}
	case 3:
		return &keystate.DeleteKey{Mount: testMount, Name: name}
	case 4:
		return token(name, rapid.SampledFrom([]string{"", "root", "a", "b"}).Draw(rt, "parent"), rapid.Int64Range(0, 900).Draw(rt, "expire"))
	case 5:
		return &authstate.RevokeToken{Hash: hash(name), Orphan: rapid.Bool().Draw(rt, "orphan")}
	case 6:
		return &authstate.RenewToken{Hash: hash(name), Expire: rapid.Int64Range(1, 2000).Draw(rt, "expire")}
	case 7:
		return &authstate.PutPolicy{Policy: authstate.Policy{Name: name, Text: "t"}}
	case 8:
		return &keystate.ReserveEncryptions{Mount: testMount, Name: name, Number: 1, Count: 5}
	case 9:
		return &keystate.DeleteKey{Mount: testMount, Name: name, Grace: rapid.Int64Range(0, 100).Draw(rt, "grace")}
	case 10:
		return &keystate.UndeleteKey{Mount: testMount, Name: name}
	case 11:
		return &DestroyKey{Mount: testMount, Name: name, Early: rapid.Bool().Draw(rt, "early")}
	case 12:
		return &keystate.ConfigKey{Mount: testMount, Name: name, MinDecryption: ptr(uint32(2)), MinEncryption: ptr(uint32(2))}
	case 13:
		return &keystate.TrimKey{Mount: testMount, Name: name, MinAvailable: rapid.Uint32Range(0, 3).Draw(rt, "min")}
	case 14:
		return &authstate.UseToken{Hash: hash(name)}
	case 15:
		return &authstate.PutTokenRole{Role: authstate.TokenRole{Name: name, Allowed: []string{"p"}}}
	case 16:
		return &authstate.PutQuota{Quota: authstate.Quota{Name: name, Per: authstate.QuotaPerSource, Rate: 1.5, Interval: 1e9}}
	case 17:
		if rapid.Bool().Draw(rt, "migrate") {
			return &clusterstate.MigrateSeal{Revision: s.SealRevision + rapid.Uint64Range(0, 2).Draw(rt, "revision"), Term: s.Term}
		}
		return &clusterstate.RotateTerm{Term: s.Term + rapid.Uint64Range(0, 2).Draw(rt, "term"), Seal: s.SealRevision}
	case 18, 19, 20, 21, 22, 23, 24, 25, 26:
		return randomCredentials(rt, name)
	case 43, 44, 45, 46, 47, 48:
		if i := s.Issuer(name); i != nil && s.Membership.Level >= feature.OAuth {
			return randomGrantCommand(rt, s, i)
		}
	case 27, 28:
		if c := randomIssued(rt, s); c != nil {
			return c
		}
	}
	if c := randomIssuerCommand(rt, s, name); c != nil {
		return c
	}
	return &clusterstate.Tick{}
}

func (m *machine) after(seconds int64) { m.now += seconds * second }

// scaled returns n, or a tenth of it in the quick tier.
func scaled(n int) int {
	if testtier.Quick() {
		return n / 10
	}
	return n
}
