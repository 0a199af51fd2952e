package members

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore"
)

func TestStandingTokenAdmitsOnlyNewData(t *testing.T) {
	t.Parallel()
	token := &clusterstate.JoinToken{Nodes: []string{"a"}, Admitted: []string{"first", "second"}}
	for name, c := range map[string]struct {
		id, incarnation string
		member          *raftstore.Member
		want            string
	}{
		"a new node":              {"a", "third", nil, ""},
		"a successor":             {"a", "third", &raftstore.Member{Incarnation: "second"}, ""},
		"a repeated join":         {"a", "second", &raftstore.Member{Incarnation: "second"}, ""},
		"another id":              {"b", "third", nil, "is not for this node"},
		"the removed node":        {"a", "other", &raftstore.Member{Incarnation: "other", Removed: true, Awaited: true}, "an empty data directory"},
		"a former node's request": {"a", "first", &raftstore.Member{Incarnation: "second"}, "an empty data directory"},
	} {
		err := checkStanding(token, &AdmitRequest{NodeID: c.id, Incarnation: c.incarnation}, c.member)
		if c.want == "" && err != nil || c.want != "" && !(errors.Is(err, errs.InvalidCredentials) && strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
