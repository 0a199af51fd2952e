package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestMembershipVersionsAreSequential(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(&clusterstate.SetMembership{Version: 1, CAKey: stored.Secret("ca")})
	m.refused(&clusterstate.SetMembership{Version: 1}, stateerr.ErrMembershipChanged)
	m.refused(&clusterstate.SetMembership{Version: 3}, stateerr.ErrMembershipChanged)
	m.ok(&clusterstate.SetMembership{Version: 2})
	if got := m.s.Membership; got.Version != 2 || string(got.CAKey) != "ca" {
		t.Errorf("version %d, CA key of %d bytes", got.Version, len(got.CAKey))
	}
	// A leader may propose a second CA key before it learns that the first was applied. The second
	// command is refused, rather than treated as corruption that stops the nodes.
	m.refused(&clusterstate.SetMembership{Version: 3, CAKey: stored.Secret("another")}, stateerr.ErrMembershipChanged)
}

func TestAStandingJoinTokenAdmitsItsNodesUntilTheyAreDismissed(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	create := &clusterstate.CreateJoinToken{Token: clusterstate.JoinToken{ID: "s", Hash: hash("s"), Nodes: []string{"a", "b"}, Suffrage: "voter", Expire: clusterstate.NoExpiry}}
	join := func(node, incarnation string) *clusterstate.SetMembership {
		return &clusterstate.SetMembership{Version: m.s.Membership.Version + 1, JoinToken: "s", Node: node, Incarnation: incarnation}
	}
	dismiss := func(node string) *clusterstate.SetMembership {
		return &clusterstate.SetMembership{Version: m.s.Membership.Version + 1, Dismissed: []string{node}, Departure: true}
	}
	for _, c := range []Command{create, join("a", "a1")} {
		if got := LevelOf(At(c, feature.StandingJoinTokens-1)); got != feature.StandingJoinTokens {
			t.Errorf("%T passes at level %d", c, got)
		}
	}
	m.ok(create)
	for i := range 200 {
		m.ok(join("a", fmt.Sprint("a", i)))
	}
	m.ok(join("a", "a199"))
	if got := m.s.JoinToken("s").Admitted; len(got) != 128 || got[0] != "a72" || got[127] != "a199" {
		t.Errorf("admitted: %v", got)
	}
	m.refused(join("c", "c1"), stateerr.ErrJoinToken)
	m.refused(join("", "c1"), stateerr.ErrJoinToken)
	before := m.s
	m.ok(dismiss("a"))
	m.refused(join("a", "a200"), stateerr.ErrJoinToken)
	m.ok(join("b", "b1"))
	m.ok(dismiss("b"))
	if m.s.JoinToken("s") != nil || fmt.Sprint(before.JoinToken("s").Nodes) != "[a b]" {
		t.Errorf("now %v, and an earlier state has %v", m.s.Membership.JoinTokens, before.Membership.JoinTokens)
	}
}

func TestAJoinTokenAdmitsOneNode(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	token := func(id string) clusterstate.JoinToken {
		return clusterstate.JoinToken{ID: id, Hash: hash(id), NodeID: "b", Suffrage: "voter", Created: m.now, Expire: m.now + 100}
	}
	m.ok(&clusterstate.CreateJoinToken{Token: token("one")})
	m.refused(&clusterstate.SetMembership{Version: 1, JoinToken: "none", Incarnation: "b1"}, stateerr.ErrJoinToken)
	m.ok(&clusterstate.SetMembership{Version: 1, JoinToken: "one", Incarnation: "b1"})
	m.refused(&clusterstate.SetMembership{Version: 2, JoinToken: "one", Incarnation: "b2"}, stateerr.ErrJoinToken)
	m.ok(&clusterstate.SetMembership{Version: 2, JoinToken: "one", Incarnation: "b1"}) // b1 itself may use the join token again, to retry after a lost response
	m.ok(&clusterstate.CreateJoinToken{Token: token("two")})
	m.now += 100
	m.refused(&clusterstate.SetMembership{Version: 3, JoinToken: "two", Incarnation: "b1"}, stateerr.ErrJoinToken)
	m.ok(&clusterstate.CreateJoinToken{Token: token("three")})
	if n := len(m.s.Membership.JoinTokens); n != 1 {
		t.Errorf("%d join tokens, those that expired included", n)
	}
	if m.ok(&clusterstate.DeleteJoinToken{ID: "three"}) != true || m.ok(&clusterstate.DeleteJoinToken{ID: "three"}) != false || m.s.JoinToken("three") != nil {
		t.Error("a deleted join token is there")
	}
	for i := range clusterstate.MaxJoinTokens {
		m.ok(&clusterstate.CreateJoinToken{Token: token(fmt.Sprint(i))})
	}
	m.refused(&clusterstate.CreateJoinToken{Token: token("more")}, stateerr.ErrTooManyJoinToken)
}

// Commands that can remove access wait for the revocation barrier; the others do not.
func TestCommandsThatNeedRevocationBarrier(t *testing.T) {
	t.Parallel()
	free := map[Kind]bool{
		KindGenesis: true, KindEpoch: true, KindTick: true, KindCreateToken: true, KindRenewToken: true, KindCreateKey: true,
		KindReserveEncryptions: true, KindUndeleteKey: true, KindUseToken: true, KindPutQuota: true, KindDeleteQuota: true,
		KindRotateTerm: true, KindConfigRotation: true, KindCreateIssuer: true, KindUndeleteIssuer: true,
		KindCreateSecretID: true, KindMigrateSeal: true, KindLoginAppRole: true, KindUseSecretID: true, KindCreateJoinToken: true,
		KindPutWrappingKey: true, KindSetClusterLevel: true, KindSetAutopilot: true, KindStageRestore: true, KindAbortRestore: true,
		KindConfigMount: true, KindResealKeys: true, KindAddConsent: true, KindTurnRefresh: true,
		KindPutWrapped: true, KindTakeWrapped: true, KindLoginBatch: true, KindLoginExternal: true,
		KindBeginTree: true, KindCheckpoint: true, KindAddFindings: true, KindAcknowledge: true,
		KindCreateApproval: true, KindUseApproval: true,
	}
	for k := KindGenesis; k < 1000; k++ {
		if _, known := newCommand(k); known && BarrierClass(k) == free[k] {
			t.Errorf("command kind %d must either have withBarrier in kinds, or be listed here because it takes no access away", k)
		}
	}
}
