package state

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Deleting an AppRole makes its tokens non-renewable, even if the role is later recreated or
// restored.
func TestADeletedRoleEndsRenewals(t *testing.T) {
	t.Parallel()
	for desc, m := range map[string]*machine{"before": newMachine(t), "from": upgraded(t)} {
		for _, role := range []string{"ci", "other"} {
			m.ok(approle(role, ""))
			m.ok(secretID(role, role, 0, 0))
			c := login(role, role, "by-"+role, "")
			c.Token.Path, c.Token.Meta, c.Token.Renewable, c.Token.Expire = authstate.LoginPath, map[string]string{authstate.LoginRole: role}, true, m.now+1e12
			m.ok(c)
		}
		backup := backupOf(t, m.s)
		m.ok(&authstate.DeleteAppRole{Name: "ci"})
		restored, _ := Merge(m.s, backup, hash("root"))
		m.ok(approle("ci", ""))
		for _, s := range []*State{m.s, restored} {
			if s.AppRole("ci") == nil || s.Token(hash("by-ci")).Renewable == (desc == "from") || !s.Token(hash("by-other")).Renewable {
				t.Errorf("%s feature level 2: %+v", desc, s.Token(hash("by-ci")))
			}
		}
	}
}

// Deleting a token role makes its tokens non-renewable, and refuses a renewal that was already in
// flight.
func TestADeletedTokenRoleEndsRenewals(t *testing.T) {
	t.Parallel()
	for desc, m := range map[string]*machine{"before": newMachine(t), "from": upgraded(t)} {
		for _, role := range []string{"ci", "other"} {
			m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: role}})
			m.ok(&authstate.CreateToken{Token: authstate.Token{Hash: hash(role), Accessor: "acc-" + role, Role: role, Renewable: true, Expire: m.now + 1e12}})
		}
		backup := backupOf(t, m.s)
		m.ok(&authstate.DeleteTokenRole{Name: "ci"})
		restored, _ := Merge(m.s, backup, hash("root"))
		m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci"}})
		for _, s := range []*State{m.s, restored} {
			if s.TokenRole("ci") == nil || s.Token(hash("ci")).Renewable == (desc == "from") || !s.Token(hash("other")).Renewable {
				t.Errorf("%s feature level 2: %+v", desc, s.Token(hash("ci")))
			}
		}
		renew := &authstate.RenewToken{Hash: hash("ci"), Expire: m.now + 2e12}
		if desc == "from" {
			m.refused(renew, stateerr.ErrStale)
		} else {
			m.ok(renew)
		}
	}
}

// tokenTree creates a parent token with many descendants. For example, wide=2 and deep=3 give it
// two children with ten children each, plus a chain of three tokens.
func tokenTree(tb testing.TB, wide, deep int) (m *machine, parent string, size int) {
	tb.Helper()
	m = newMachine(tb)
	parent, size = "parent", 1
	m.ok(token(parent, "root", 0))
	add := func(of string) string {
		// Spread the hashes evenly, like those of real tokens.
		sum := sha256.Sum256(binary.BigEndian.AppendUint32(nil, uint32(size)))
		name := string(sum[:])
		m.ok(token(name, of, 1<<60))
		size++
		return name
	}
	for range wide {
		child := add(parent)
		for range 10 {
			add(child)
		}
	}
	last := parent
	for range deep {
		last = add(last)
	}
	return m, parent, size
}

// One command revokes a tree of 11,000 descendants and a chain of 5,000, leaving no index entries
// behind.
func TestRevokeLargeTokenTree(t *testing.T) {
	t.Parallel()
	m, parent, size := tokenTree(t, scaled(1000), scaled(5000))
	before := m.s
	if n := m.ok(&authstate.RevokeToken{Hash: hash(parent)}); n != size {
		t.Fatalf("%v of %d tokens went", n, size)
	}
	if m.s.TokenTree.Len() != 1 || m.s.AccessorIndex.Len() != 1 || m.s.TokenGroupIndex.Len() != 0 || m.s.TokenExpiryIndex.Len() != 0 {
		t.Fatalf("left: %d tokens, %d accessors, %d chunks of groups, %d expiries", m.s.TokenTree.Len(), m.s.AccessorIndex.Len(), m.s.TokenGroupIndex.Len(), m.s.TokenExpiryIndex.Len())
	}
	if before.TokenTree.Len() != size+1 {
		t.Fatal("an earlier state was modified")
	}
}

// A token's expiry removes its descendants and no other tokens.
func TestLargeTokenTreeExpiresWithParent(t *testing.T) {
	t.Parallel()
	m, parent, size := tokenTree(t, scaled(200), scaled(2000))
	old := m.s.Token(hash(parent))
	brief := *old
	brief.Hash, brief.Accessor, brief.Expire = hash("brief"), "acc-brief", m.s.Time+10
	m.ok(&authstate.CreateToken{Token: brief})
	m.ok(token("heir", "brief", 1<<60))
	m.now = brief.Expire
	m.ok(&clusterstate.Tick{})
	if m.s.Token(hash("heir")) != nil || m.s.Token(hash("brief")) != nil {
		t.Fatal("the child of an expired token stays")
	}
	if m.s.TokenTree.Len() != size+1 {
		t.Fatalf("%d of %d tokens are left", m.s.TokenTree.Len(), size+1)
	}
}

// BenchmarkRevokeLargeFamily measures one command that removes 16,000 tokens.
func BenchmarkRevokeLargeFamily(b *testing.B) {
	m, parent, _ := tokenTree(b, 1000, 5000)
	s := m.s
	for b.Loop() {
		n := &Numbered{Epoch: s.Epoch, Seq: s.Seq + 1, At: s.Time, Command: &authstate.RevokeToken{Hash: hash(parent)}}
		if _, _, err := Apply(s, s.Index+1, n); err != nil {
			b.Fatal(err)
		}
	}
}

func TestUsesOfATokenRunOut(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	c := token("a", "root", 900)
	c.Token.Uses = 2
	m.ok(c)
	m.ok(token("child", "a", 900))
	if got := m.ok(&authstate.UseToken{Hash: hash("a")}).(*authstate.Token); got.Uses != 1 {
		t.Fatalf("%+v", got)
	}
	if got := m.ok(&authstate.UseToken{Hash: hash("a")}).(*authstate.Token); got.Accessor != "acc-a" {
		t.Fatalf("the last use is still one: %+v", got)
	}
	if m.s.Token(hash("a")) != nil || m.s.Token(hash("child")) != nil {
		t.Fatal("a used-up token, or its child, is still there")
	}
	m.refused(&authstate.UseToken{Hash: hash("a")}, stateerr.ErrTokenMissing)
	m.ok(token("b", "root", 900))
	for range 3 {
		if got := m.ok(&authstate.UseToken{Hash: hash("b")}).(*authstate.Token); got.Uses != 0 {
			t.Fatal("an unlimited token was counted")
		}
	}
	m.now = 900
	if _, err := m.do(&authstate.UseToken{Hash: hash("b")}); !errors.Is(err, stateerr.ErrTokenMissing) {
		t.Fatalf("a use after expiry: %v", err)
	}
}

func TestRevokingATokenTakesItsDescendants(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(token("a", "root", 0))
	m.ok(token("b", "a", 0))
	m.ok(token("c", "b", 0))
	m.ok(token("d", "root", 0))
	m.refused(token("a", "root", 0), stateerr.ErrTokenExists)
	m.refused(token("e", "nobody", 0), stateerr.ErrTokenMissing)
	if n := m.ok(&authstate.RevokeToken{Hash: hash("a")}); n != 3 {
		t.Fatalf("revoked %v tokens, want 3", n)
	}
	for _, gone := range []string{"a", "b", "c"} {
		if m.s.Token(hash(gone)) != nil || m.s.TokenByAccessor("acc-"+gone) != nil {
			t.Fatalf("token %s survived", gone)
		}
	}
	if m.s.Token(hash("d")) == nil {
		t.Fatal("a token outside the tree was revoked")
	}
	m.refused(&authstate.RevokeToken{Hash: hash("a")}, stateerr.ErrTokenMissing)
	m.refused(&authstate.RenewToken{Hash: hash("a"), Expire: 1}, stateerr.ErrTokenMissing)
}

func TestRevokeOrphanCutsChildrenLoose(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(token("a", "root", 0))
	m.ok(token("b", "a", 0))
	m.ok(&authstate.RevokeToken{Hash: hash("a"), Orphan: true})
	if b := m.s.Token(hash("b")); b == nil || len(b.Parent) != 0 {
		t.Fatalf("child after revoke-orphan: %+v", b)
	}
}

func TestTokensExpireByReplicatedTimeOnly(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(token("a", "root", 500))
	m.ok(token("b", "a", 0))
	if m.s.NextExpiry() != 500 {
		t.Fatalf("next expiry %d", m.s.NextExpiry())
	}
	m.ok(&authstate.RenewToken{Hash: hash("a"), Expire: 900})
	m.now = 600
	m.ok(&clusterstate.Tick{})
	if m.s.Token(hash("a")) == nil {
		t.Fatal("a renewed token was removed at its old expiry")
	}
	m.now = 50 // the leader's clock jumps back
	m.ok(&clusterstate.Tick{})
	if m.s.Time != 600 {
		t.Fatalf("replicated time fell to %d", m.s.Time)
	}
	m.now = 900
	m.ok(&clusterstate.Tick{})
	if m.s.Token(hash("a")) != nil || m.s.Token(hash("b")) != nil || m.s.NextExpiry() != 0 {
		t.Fatal("an expired token, or its child, is still there")
	}
}

func TestExpiredTokenIsNotRenewed(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	for i := range authstate.ExpireBatch + 1 { // each command removes at most authstate.ExpireBatch expired tokens, so one of these will be left over
		m.ok(token(fmt.Sprint("t", i), "", 500+int64(i)))
	}
	m.now = 1 << 40
	last := hash(fmt.Sprint("t", authstate.ExpireBatch))
	if _, err := m.do(&authstate.RenewToken{Hash: last, Expire: 1 << 50}); !errors.Is(err, stateerr.ErrTokenMissing) {
		t.Fatalf("renewing an expired token: %v", err)
	}
	if m.s.Token(last) == nil {
		t.Fatal("one command removed more than its bound")
	}
}
