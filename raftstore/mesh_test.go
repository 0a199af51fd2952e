package raftstore

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// testCA signs the TLS certificates of cluster members. In production, package kms does that.
type testCA struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newTestCA(t testing.TB) *testCA {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, &key.PublicKey, key)
	must(t, err)
	cert, err := x509.ParseCertificate(der)
	must(t, err)
	return &testCA{cert, key}
}

func (ca *testCA) sign(t testing.TB, nodeID string, spki []byte) []byte {
	t.Helper()
	public, err := x509.ParsePKIXPublicKey(spki)
	must(t, err)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: nodeID}}, ca.cert, public, ca.key)
	must(t, err)
	return der
}

// mesh is a test cluster connected over loopback sockets.
type mesh struct {
	t          testing.TB
	ca         *testCA
	memberList *MemberList
	options    Options
	dirs       []string
	stores     []*Store
	machines   []*recorder
}

func newMesh(t testing.TB, n int) *mesh {
	t.Helper()
	return newMeshWith(t, n, Options{})
}

const (
	// stableElectionTimeout lets a leader outlast the pauses of a busy machine.
	stableElectionTimeout = 3 * time.Second

	productionElectionTimeout = 500 * time.Millisecond
)

// newMeshWith is like newMesh but opens every node with o. Several voters get stableElectionTimeout by default. A sole
// voter can't be deposed, so it keeps the timeouts of production.
func newMeshWith(t testing.TB, n int, o Options) *mesh {
	t.Helper()
	if n > 1 && o.electionTimeout == 0 {
		o.electionTimeout = stableElectionTimeout
	}

	c := &mesh{t: t, ca: newTestCA(t), options: o}
	c.memberList = &MemberList{ClusterID: "11111111-2222-4333-8444-555555555555", Epoch: 1, CA: c.ca.cert.Raw}
	for i := range n {
		c.dirs = append(c.dirs, t.TempDir())
		c.stores, c.machines = append(c.stores, nil), append(c.machines, nil)
		c.open(i)
		c.admit(i)
	}
	first := c.stores[0]
	must(t, first.SetCertificate(c.ca.sign(t, "node0", first.Identity().Public), c.ca.cert.Raw))
	c.publishMemberList()
	must(t, first.Bootstrap(testContext(t)))
	for i := 1; i < n; i++ {
		c.join(i)
		// The leader would step down if it had not heard from a new voter within its lease.
		poll.Eventually(t, "the replica answers the leader", func() bool { return !c.stores[i].LastContact().IsZero() })
		must(t, first.Promote(testContext(t), fmt.Sprint("node", i)))
	}
	return c
}

func (c *mesh) open(i int) {
	c.t.Helper()
	c.machines[i] = newRecorder()
	o := c.options
	o.Dir, o.NodeID, o.Listen, o.TrailingLogs = c.dirs[i], fmt.Sprint("node", i), "127.0.0.1:0", max(1, o.TrailingLogs)
	s, err := Open(o, c.machines[i])
	must(c.t, err)
	c.t.Cleanup(func() { s.Close() })
	c.stores[i] = s
}

// admit adds a node to the member list with its current address.
func (c *mesh) admit(i int) {
	s := c.stores[i]
	c.memberList = c.memberList.With(Member{
		NodeID: s.identity.NodeID, Incarnation: s.identity.Incarnation, TLSKey: s.identity.Public,
		Address: s.port.listener.Addr().String(), Suffrage: Voter,
	})
}

func (c *mesh) publishMemberList() {
	c.t.Helper()
	for _, s := range c.stores {
		must(c.t, s.SetMemberList(c.memberList))
	}
}

// join adds a node to the cluster through node0.
func (c *mesh) join(i int) {
	c.t.Helper()
	id := fmt.Sprint("node", i)
	must(c.t, c.stores[0].AddReplica(testContext(c.t), id))
	must(c.t, c.stores[i].Join(c.memberList, c.ca.sign(c.t, id, c.stores[i].identity.Public)))
}

// startElection has one node tell another to become a candidate now, instead of after its election timeout.
func (c *mesh) startElection(from, candidate int) {
	c.t.Helper()
	sender := []byte(c.stores[from].identity.NodeID)
	request := &raft.TimeoutNowRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: sender, Addr: sender},
	}

	id := c.stores[candidate].identity.NodeID
	var response raft.TimeoutNowResponse
	must(c.t, c.stores[from].transport.TimeoutNow(raft.ServerID(id), raft.ServerAddress(id), request, &response))
}

func (c *mesh) waitApplied(want ...string) {
	c.t.Helper()
	for i, b := range c.machines {
		poll.Eventually(c.t, fmt.Sprintf("node%d has %q", i, want), func() bool { return slices.Equal(b.read(), want) })
	}
}
