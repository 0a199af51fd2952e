package members

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore"
)

func TestHasValidToken(t *testing.T) {
	t.Parallel()
	type token = clusterstate.JoinToken
	const now, later = 10, 11
	hash := []byte("hash")
	req := &AdmitRequest{NodeID: "a", Incarnation: "mine"}
	req.Proof = req.proof(hash)

	for _, tt := range []struct {
		name  string
		token *token
		want  bool
	}{
		{"unused", &token{Hash: hash, NodeID: "a", Expire: later}, true},
		{"retried", &token{Hash: hash, NodeID: "a", Expire: later, Used: "mine"}, true},
		{"standing", &token{Hash: hash, Nodes: []string{"a"}, Expire: later}, true},
		{"unknown", nil, false},
		{"wrong secret", &token{Hash: []byte("other"), NodeID: "a", Expire: later}, false},
		{"for another node", &token{Hash: hash, NodeID: "b", Expire: later}, false},
		{"expired", &token{Hash: hash, NodeID: "a", Expire: now}, false},
		{"standing and expired", &token{Hash: hash, Nodes: []string{"a"}, Expire: now}, false},
		{"used by another node", &token{Hash: hash, NodeID: "a", Expire: later, Used: "other"}, false},
	} {
		if got := hasValidToken(tt.token, req, now); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestCheckNotRemoved(t *testing.T) {
	t.Parallel()
	req := &AdmitRequest{NodeID: "a", Incarnation: "mine"}

	unused := &clusterstate.JoinToken{NodeID: "a"}
	used := &clusterstate.JoinToken{NodeID: "a", Used: "mine"}
	standing := &clusterstate.JoinToken{Nodes: []string{"a"}}
	usedStanding := &clusterstate.JoinToken{Nodes: []string{"a"}, Admitted: []string{"mine"}}
	forOthers := &clusterstate.JoinToken{Nodes: []string{"b"}}

	self := &raftstore.Member{Incarnation: "mine"}
	removedSelf := &raftstore.Member{Incarnation: "mine", Removed: true}
	other := &raftstore.Member{Incarnation: "other"}
	removedOther := &raftstore.Member{Incarnation: "other", Removed: true}

	for _, tt := range []struct {
		name   string
		token  *clusterstate.JoinToken
		member *raftstore.Member
		want   string
	}{
		{"new node", unused, nil, ""},
		{"new data after a removal", unused, removedOther, ""},
		{"retry", used, self, ""},
		{"removed, with a new token", unused, removedSelf, "not valid"},
		{"removed, with its old token", used, removedSelf, "not valid"},
		{"replaced", used, other, "not valid"},
		{"no longer listed", used, nil, "not valid"},
		{"standing: new node", standing, nil, ""},
		{"standing: replacement", standing, other, ""},
		{"standing: retry", usedStanding, self, ""},
		{"standing: another ID", forOthers, nil, "is not for this node"},
		{"standing: removed", standing, removedSelf, "an empty data directory"},
		{"standing: replaced", usedStanding, other, "an empty data directory"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			err := checkNotRemoved(tt.token, req, tt.member)
			if tt.want == "" {
				if err != nil {
					t.Fatalf("got %v, want no error", err)
				}
				return
			}

			if !errors.Is(err, errs.InvalidCredentials) {
				t.Fatalf("got %v, want invalid credentials", err)
			}
			if !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %q, want it to contain %q", err, tt.want)
			}
		})
	}
}

func TestJoiningNodeCannotTakeAMembersIdentity(t *testing.T) {
	t.Parallel()
	req := &AdmitRequest{NodeID: "a", Incarnation: "mine"}
	key := []byte("key")

	for _, tt := range []struct {
		name            string
		member          *raftstore.Member
		taken, impostor bool
	}{
		{"new ID", nil, false, false},
		{"retry", &raftstore.Member{Incarnation: "mine", TLSKey: key}, false, false},
		{"retry with another key", &raftstore.Member{Incarnation: "mine", TLSKey: []byte("other")}, false, true},
		{"ID of a member", &raftstore.Member{Incarnation: "other"}, true, false},
		{"ID of a removed member", &raftstore.Member{Incarnation: "other", Removed: true}, false, false},
	} {
		if got := idIsTaken(req, tt.member); got != tt.taken {
			t.Errorf("%s: idIsTaken = %v, want %v", tt.name, got, tt.taken)
		}
		if got := impersonates(req, key, tt.member); got != tt.impostor {
			t.Errorf("%s: impersonates = %v, want %v", tt.name, got, tt.impostor)
		}
	}
}

func TestCheckBuildLevel(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]error{6: errs.ClusterLevel, 7: nil, 8: nil} {
		err := checkBuildLevel(&raftstore.MemberList{Level: 7}, &AdmitRequest{Level: level})
		if !errors.Is(err, want) {
			t.Errorf("level %d: got %v, want %v", level, err, want)
		}
	}
}

func TestSilentFor(t *testing.T) {
	t.Parallel()
	member := &raftstore.Member{NodeID: "a", Incarnation: "mine"}

	for _, tt := range []struct {
		name   string
		change func(*memberHealth)
		want   bool
	}{
		{"silent", func(*memberHealth) {}, true},
		{"silent only briefly", func(h *memberHealth) { h.LastContact = time.Second }, false},
		{"responded", func(h *memberHealth) { h.Status = &replica.MemberStatus{} }, false},
		{"another node is silent", func(h *memberHealth) { h.NodeID = "b" }, false},
		{"its predecessor is silent", func(h *memberHealth) { h.Incarnation = "other" }, false},
	} {
		poll := memberHealth{NodeID: "a", Incarnation: "mine", LastContact: time.Minute}
		tt.change(&poll)

		if got := silentFor([]memberHealth{poll}, member, time.Minute); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
