package nodetest

import (
	"errors"
	"net"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// A deposed leader that has not noticed its replacement may be missing newer tokens. A leader must
// therefore confirm its leadership with a majority before it reports that there is nothing to
// revoke.
func TestNoOpRevocationNeedsConfirmedLeadership(t *testing.T) {
	t.Parallel()
	address := daemon.AddressForTest(t)
	// Simulate a second member that is down, with a listener that closes every connection.
	peer, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = peer.Close() })
	go func() {
		for conn, err := peer.Accept(); err == nil; conn, err = peer.Accept() {
			_ = conn.Close()
		}
	}()
	dir := t.TempDir()
	s, err := kms.Open(config.Config{
		Store:  raftstore.Options{Dir: filepath.Join(dir, "raft"), NodeID: "n1", Address: address, Listen: address},
		Audit:  audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test", APIAddr: "http://" + address,
	})
	if err != nil {
		t.Fatal(err)
	}
	n := &kmstest.Node{T: t, Dir: dir, Service: s}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	made, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	n.Share, n.Root = made.Shares[0].Hex(), made.RootToken.Reveal()
	n.Unseal()
	token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{})
	if err != nil {
		t.Fatal(err)
	}
	revoke := func(c *node.Call) error {
		return n.Auth.RevokeToken(t.Context(), c, auth.TokenRef{Token: token}, false)
	}
	if err := revoke(n.RootCall("auth/token/revoke")); err != nil {
		t.Fatal(err)
	}
	if err := revoke(n.RootCall("auth/token/revoke")); err != nil {
		t.Fatalf("revoking a missing token on a single node: %v", err)
	}
	members := n.Core.Store.MemberList()
	if members == nil {
		t.Fatal("no member list")
	}
	members = members.With(raftstore.Member{NodeID: "n2", Incarnation: "i", TLSKey: []byte{1}, Address: peer.Addr().String(), Suffrage: raftstore.Voter})
	members.Version += 100 // the node may still be updating its own entry, which must not replace this list
	if err := n.Core.Store.SetMemberList(members); err != nil {
		t.Fatal(err)
	}
	if err := revoke(n.RootCall("auth/token/revoke")); !errs.IsStale(err) {
		t.Errorf("revoking a missing token with two members: got %v, want a stale error", err)
	}
	c, err := n.Core.BeginAt(t.Context(), node.Origin{RequestID: "again", Method: "POST", Path: "auth/token/revoke"}, node.BeginOptions{Latest: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Core.Authenticate(c, n.Root); err != nil {
		t.Fatal(err)
	}
	if err := revoke(c); err != nil {
		t.Errorf("revoking a missing token after confirming leadership: %v", err)
	}
}

// A request for an index beyond the leader's log fails with errs.IndexUnknown. A client can hold
// such an index if the cluster has lost part of its history.
func TestAnIndexThatTheClusterDoesNotKnow(t *testing.T) {
	testtier.SkipIfQuick(t, "waits for a timeout in real time")
	t.Parallel()
	n := kmstest.NewNode(t)
	at := n.Core.Replica.View().Index
	if _, err := n.Core.BeginAt(t.Context(), node.Origin{}, node.BeginOptions{Index: at}); err != nil {
		t.Error(err)
	}
	for _, latest := range []bool{false, true} {
		if _, err := n.Core.BeginAt(t.Context(), node.Origin{}, node.BeginOptions{Index: at + 1_000_000, Latest: latest}); !errors.Is(err, errs.IndexUnknown) {
			t.Errorf("latest %v: %v", latest, err)
		}
	}
	n.Core.Store.Leases().StopServing() // simulate losing the leader; only a leader can tell that the index below does not exist
	if _, err := n.Core.BeginAt(t.Context(), node.Origin{}, node.BeginOptions{Index: at + 1_000_000}); !errors.Is(err, errs.NoLease) {
		t.Errorf("without a leader: %v", err)
	}
}
