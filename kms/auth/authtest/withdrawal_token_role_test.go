package authtest

import (
	"testing"
	"time"
)

// A token role has no login, credential, or config, so TestWithdrawnAccessEnds has no rows for it. It is an exception
// to that test's rule about narrowing: a token keeps the policies, addresses, and period with which it was created.
func TestOnlyDeletingATokenRoleEndsRenewals(t *testing.T) {
	t.Parallel()
	const path = "auth/token/roles/r"
	s := newSite(t)
	role := object{"allowed_policies": "p", "token_period": "1h"}
	s.must("POST", path, role)
	h := &holder{site: s, token: s.must("POST", "auth/token/create/r", object{}).Auth.Token}
	backup := s.must("GET", "sys/storage/raft/snapshot", nil).body

	s.must("POST", path, object{"allowed_policies": "other", "token_period": 0, "renewable": false, "token_bound_cidrs": "192.0.2.0/24"})
	if s.AdvanceTime(40 * time.Minute); !h.renews() {
		t.Error("narrowing the role ended the renewals; docs/access/access-reference.md says that it doesn't")
	}
	want := func(after string) {
		if renews, works := h.renews(), h.works(h.token); renews || !works {
			t.Errorf("after %s, the token renews: %t, and works: %t", after, renews, works)
		}
	}
	s.must("DELETE", path, nil)
	want("deleting the role")
	s.must("POST", path, role)
	want("creating the role again")
	s.must("POST", "sys/storage/raft/snapshot", backup)
	want("a restore")
	if s.AdvanceTime(101 * time.Minute); h.works(h.token) { // over an hour after its renewal
		t.Error("the token outlives its period")
	}
}
