package members_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// An announced API address is published to all clients, so it must be validated.
func TestMemberAPIAddressIsValidated(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	own := n.Core.Store.Identity().NodeID
	for address, good := range map[string]bool{
		"https://10.0.0.1:8200": true, "": true, "call me": false, "https://a:b@10.0.0.1": false, "https://" + strings.Repeat("a", 600): false,
	} {
		_, err := members.HandleAnnounce(n.Members, t.Context(), own, []byte(`{"cluster_addr":"10.0.0.1:8201","api_addr":"`+address+`"}`))
		if (err == nil) != good {
			t.Errorf("%.40q: %v", address, err)
		}
	}
}

// The API address of a node that joins is checked too.
func TestJoiningNodeAPIAddressIsValidated(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token := clusterstate.JoinToken{ID: "j", Hash: random.Bytes(32), NodeID: "n2", Suffrage: "voter", Expire: time.Now().Add(time.Hour).UnixNano()}
	if _, err := n.Core.Proposer.Propose(t.Context(), random.Bytes(16), &clusterstate.CreateJoinToken{Token: token}); err != nil {
		t.Fatal(err)
	}
	req := &members.AdmitRequest{TokenID: "j", NodeID: "n2", Incarnation: "first", Address: "127.0.0.1:8201", APIAddress: "call me"}
	req.Proof = members.Proof(req, token.Hash)
	if _, _, err := members.CheckAdmit(n.Members, n.LoginCall("127.0.0.1"), req); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "api_addr") {
		t.Errorf("an api_addr that is not a URL: %v", err)
	}
}

// A node that the leader cannot reach repeats its announcement every second.
func TestRepeatedAnnouncementIsCommittedOnce(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	announce := func() int {
		_, err := members.HandleAnnounce(n.Members, t.Context(), n.Core.Store.Identity().NodeID, []byte(`{"cluster_addr":"10.0.0.1:8201"}`))
		n.Succeeds(err)
		return strings.Count(string(n.AuditLog()), `"cluster/address"`)
	}
	if first, second := announce(), announce(); first == 0 || second != first {
		t.Errorf("%d audit records after the first announcement, and %d after the second", first, second)
	}
}
