package sealing

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/members"
)

func TestInitNeedsEveryPeerToHaveNoCluster(t *testing.T) {
	t.Parallel()
	type peers = []members.PeerStatus
	var (
		self    = members.PeerStatus{Address: "self", InitStatus: wire.InitStatus{Attempt: "mine"}}
		empty   = members.PeerStatus{Address: "a"}
		member  = members.PeerStatus{Address: "b", InitStatus: wire.InitStatus{Initialized: true}}
		rival   = members.PeerStatus{Address: "c", InitStatus: wire.InitStatus{Attempt: "theirs"}}
		crashed = members.PeerStatus{Address: "d", InitStatus: wire.InitStatus{Attempt: unfinishedInit}}
		down    = members.PeerStatus{Address: "e", Err: errors.New("refused")}
	)
	for _, c := range []struct {
		answers peers
		want    string
	}{
		{peers{self}, ""},
		{peers{empty, self, self}, ""},
		{peers{empty}, "doesn't list this node"},
		{peers{self, down, rival, member}, "b is already initialized"},
		{peers{self, down, rival}, "has already begun at c"},
		{peers{self, crashed}, "has already begun at d"},
		{peers{self, empty, down}, "whether e is already initialized: refused"},
	} {
		err := judgePeers(c.answers, "mine")
		if c.want == "" && err != nil || c.want != "" && !(errors.Is(err, errs.BadRequest) && strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v: got %v, want %q", c.answers, err, c.want)
		}
	}
}

// The CLI retries an init that has this subcode, so a peer with a cluster or an attempt must outweigh it.
func TestOnlyAnUnresolvedNameInvitesARetry(t *testing.T) {
	t.Parallel()
	type peers = []members.PeerStatus
	lookup := &net.DNSError{Name: "n2.invalid", Err: "no such host"}
	var (
		unresolved = members.PeerStatus{Address: "a", Err: fmt.Errorf("dial: %w", lookup)}
		member     = members.PeerStatus{Address: "b", InitStatus: wire.InitStatus{Initialized: true}}
		rival      = members.PeerStatus{Address: "c", InitStatus: wire.InitStatus{Attempt: "theirs"}}
		down       = members.PeerStatus{Address: "d", Err: errors.New("refused")}
	)
	for _, c := range []struct {
		answers peers
		want    wire.Subcode
	}{
		{peers{unresolved}, wire.SubcodePeerUnresolved},
		{peers{down, unresolved}, wire.SubcodePeerUnresolved},
		{peers{down}, ""},
		{peers{unresolved, member}, ""},
		{peers{unresolved, rival}, ""},
	} {
		err := judgePeers(c.answers, "mine")
		if !errors.Is(err, errs.BadRequest) {
			t.Errorf("%v: got %v, want a rejection", c.answers, err)
		}
		if got := errs.Subcode(err); got != c.want {
			t.Errorf("%v: got the subcode %q, want %q", c.answers, got, c.want)
		}
	}
}
