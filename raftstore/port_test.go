package raftstore

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestNodesJoinOverTheClusterPort(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 3)
	propose(t, c.stores[0], "over sockets")
	c.waitApplied("over sockets")
	servers, err := c.stores[1].Servers()
	must(t, err)
	if fmt.Sprint(servers) != "[{node0 true} {node1 true} {node2 true}]" {
		t.Errorf("servers %v", servers)
	}

	// A restarted node remembers its peers and may have a new address.
	must(t, c.stores[2].Close())
	c.open(2)
	if err := c.stores[2].SetMemberList(c.memberList); err != nil || !c.stores[2].Bootstrapped() {
		t.Errorf("%v, bootstrapped %t", err, c.stores[2].Bootstrapped())
	}
	c.admit(2)
	c.publishMemberList()
	propose(t, c.stores[0], "moved")
	c.waitApplied("over sockets", "moved")

	must(t, c.stores[0].TransferLeadership(testContext(t), "node2"))
	poll.Eventually(t, "node2 leads", c.stores[2].Leading)
	propose(t, c.stores[2], "by another")
	c.waitApplied("over sockets", "moved", "by another")
}

func TestPeerRPC(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 2)
	ctx := testContext(t)
	_, err := c.stores[0].CallPeer(ctx, "node1", "x", nil)
	var refused *PeerError
	if !errors.As(err, &refused) || refused.Code != "not_ready" {
		t.Errorf("nobody answers yet: %v", err)
	}
	callerGaveUp := make(chan struct{})
	c.stores[1].HandlePeers(func(ctx context.Context, from, op string, body []byte) ([]byte, error) {
		if _, bounded := ctx.Deadline(); !bounded {
			t.Error("no deadline arrived")
		}
		switch op {
		case "refuse":
			return nil, &PeerError{"because", "I do not"}
		case "fail":
			return nil, errors.New("secret detail")
		case "hang":
			<-ctx.Done()
			<-callerGaveUp // wait, so that the response cannot race with the caller's timeout
			return nil, ctx.Err()
		}
		return append([]byte(from+" "+op+" "), body...), nil
	})
	big := bytes.Repeat([]byte("x"), MaxEntry)
	out, err := c.stores[0].CallPeer(ctx, "node1", "repeat", big)
	if err != nil || !bytes.Equal(out, append([]byte("node0 repeat "), big...)) {
		t.Errorf("%d bytes, %v", len(out), err)
	}
	if _, err = c.stores[0].CallPeer(ctx, "node1", "refuse", nil); !errors.As(err, &refused) || *refused != (PeerError{"because", "I do not"}) {
		t.Error(err)
	}
	if _, err = c.stores[0].CallPeer(ctx, "node1", "fail", nil); !errors.As(err, &refused) || strings.Contains(err.Error(), "secret") {
		t.Error(err)
	}
	if _, err = c.stores[0].CallPeer(ctx, "node1", "repeat", bytes.Repeat(big, 2)); !errors.As(err, &refused) || refused.Code != "bad_message" {
		t.Error(err)
	}
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err = c.stores[0].CallPeer(short, "node1", "hang", nil); !errors.Is(err, ErrNoAnswer) {
		t.Error(err)
	}
	close(callerGaveUp)
	if _, err = c.stores[0].CallPeer(ctx, "unknown", "repeat", nil); !errors.Is(err, ErrNotDelivered) {
		t.Error(err)
	}
	must(t, c.stores[1].Close())
	if _, err = c.stores[0].CallPeer(ctx, "node1", "repeat", nil); err == nil {
		t.Error("a closed node answers")
	}
	if _, err = c.stores[0].CallPeer(ctx, "node1", "repeat", nil); !errors.Is(err, ErrNotDelivered) {
		t.Error(err)
	}
}

// The cluster port requires TLS 1.3 and the current cluster epoch. The client's certificate must
// come from the cluster's CA and hold a key that is in the member list.
func TestClusterPortRefusesNonMembers(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 2)
	propose(t, c.stores[0], "one")
	c.waitApplied("one")
	address := c.stores[0].port.listener.Addr().String()
	memberList, own := c.stores[1].port.credentials()
	other := newTestCA(t)
	self, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	spki, err := x509.MarshalPKIXPublicKey(&self.PublicKey)
	must(t, err)
	with := func(der []byte, key *ecdsa.PrivateKey) *tls.Certificate {
		return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	}
	next := *memberList
	next.Epoch++
	key := own.PrivateKey.(*ecdsa.PrivateKey)
	for name, try := range map[string]struct {
		cert    *tls.Certificate
		sni     string
		max     uint16
		proto   string
		welcome bool
	}{
		"a member":                      {own, memberList.serverName(), 0, alpnPeer, true},
		"no certificate":                {nil, memberList.serverName(), 0, alpnPeer, false},
		"a key of its own":              {with(c.ca.sign(t, "node1", spki), self), memberList.serverName(), 0, alpnPeer, false},
		"an id that nobody has":         {with(c.ca.sign(t, "node9", spki), self), memberList.serverName(), 0, alpnPeer, false},
		"a CA of its own":               {with(other.sign(t, "node1", c.stores[1].identity.Public), key), memberList.serverName(), 0, alpnPeer, false},
		"a later epoch":                 {own, next.serverName(), 0, alpnPeer, false},
		"another cluster":               {own, "e1.x.signet", 0, alpnPeer, false},
		"TLS 1.2":                       {own, memberList.serverName(), tls.VersionTLS12, alpnPeer, false},
		"a protocol that nobody speaks": {own, memberList.serverName(), 0, "h2", false},
		"no protocol":                   {own, memberList.serverName(), 0, "", false},
	} {
		config := &tls.Config{InsecureSkipVerify: true, ServerName: try.sni, MaxVersion: try.max}
		if try.proto != "" {
			config.NextProtos = []string{try.proto}
		}
		if try.cert != nil {
			config.Certificates = []tls.Certificate{*try.cert}
		}
		if got := getsResponse(t, address, config); got != try.welcome {
			t.Errorf("%s: welcome %t", name, got)
		}
	}

	// Give node0 the address of node1. A node that dials node0 must notice that it has reached the
	// wrong peer.
	impostor := *memberList
	impostor.Members = slices.Clone(memberList.Members)
	impostor.Member("node0").Address = c.stores[1].port.listener.Addr().String()
	impostor.Version += 5
	must(t, c.stores[1].SetMemberList(&impostor))
	if _, err := c.stores[1].CallPeer(testContext(t), "node0", "x", nil); !errors.Is(err, ErrNotDelivered) {
		t.Errorf("node1 takes itself for node0: %v", err)
	}
}

// getsResponse reports whether a request sent with config gets any response.
func getsResponse(t *testing.T, address string, config *tls.Config) bool {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	must(t, err)
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(testTimeout)))
	tlsConn := tls.Client(conn, config)
	if tlsConn.Handshake() != nil {
		return false
	}
	if _, err := tlsConn.Write([]byte("POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n")); err != nil {
		return false
	}
	n, _ := tlsConn.Read(make([]byte, 100))
	return n > 0
}

// A removed node is disconnected, cannot reconnect and cannot disturb the remaining members.
func TestRemovedNodeIsDisconnected(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for an election timeout")
	c := newMesh(t, 3)
	propose(t, c.stores[0], "three")
	c.waitApplied("three")
	term := c.stores[0].Term()
	must(t, c.stores[0].Remove(testContext(t), "node2"))
	gone := *c.memberList.Member("node2")
	gone.Removed = true
	c.memberList = c.memberList.With(gone)
	must(t, c.stores[0].SetMemberList(c.memberList))
	must(t, c.stores[1].SetMemberList(c.memberList))
	closed := poll.Within(beforeIdleTimeout, func() bool {
		for _, s := range c.stores[:2] {
			s.port.mu.Lock()
			open := len(slices.Collect(func(yield func(int) bool) {
				for _, m := range s.port.conns {
					if m.NodeID == "node2" && !yield(0) {
						return
					}
				}
			}))
			s.port.mu.Unlock()
			if open != 0 {
				return false
			}
		}
		return true
	})
	if !closed {
		t.Fatal("its connections are still open")
	}
	if _, err := c.stores[2].CallPeer(testContext(t), "node0", "x", nil); err == nil {
		t.Error("a removed node is answered")
	}
	poll.Eventually(t, "the removed node's election timeout passes", func() bool {
		leader, _ := c.stores[2].Leader()
		return leader == ""
	})
	time.Sleep(time.Second) // give the removed node time to attempt an election
	propose(t, c.stores[0], "two")
	if now := c.stores[0].Term(); now != term || !c.stores[0].Leading() {
		t.Errorf("a removed node disturbed the others: term %d, before %d", now, term)
	}
	if got := c.machines[2].read(); slices.Contains(got, "two") {
		t.Errorf("a removed node gets %q", got)
	}
}
