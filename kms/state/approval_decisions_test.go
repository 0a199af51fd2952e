package state

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func TestApprovalDecidesWhatIsSigned(t *testing.T) {
	t.Parallel()
	const day = int64(24 * time.Hour)
	m := withRequest(t)
	for _, id := range []string{"approved", "pending", "canceled", "denied"} {
		ask := askToSign(id, "job")
		ask.Signatures = 0
		ask.Digests = []string{id}
		m.ok(ask)
		if id != "pending" {
			m.ok(approve(id))
		}
	}
	m.ok(&approval.Cancel{Ref: requestRef("canceled")})
	m.ok(&approval.Vote{Ref: requestRef("denied"), Voter: person("bob"), Deny: true})

	for name, test := range map[string]struct {
		change func(*approval.Use)
		later  int64
		want   bool
	}{
		"approved":          {want: true},
		"expired":           {later: day},
		"unlisted digest":   {change: func(u *approval.Use) { u.Digest = "other" }},
		"pending":           {change: func(u *approval.Use) { u.Digest = "pending" }},
		"canceled":          {change: func(u *approval.Use) { u.Digest = "canceled" }},
		"denied":            {change: func(u *approval.Use) { u.Digest = "denied" }},
		"other key":         {change: func(u *approval.Use) { u.Key = "other" }},
		"other version":     {change: func(u *approval.Use) { u.Version = 2 }},
		"other requester":   {change: func(u *approval.Use) { u.Requester.Name = "other" }},
		"other auth method": {change: func(u *approval.Use) { u.Requester.AuthMount = "other" }},
		"other settings":    {change: func(u *approval.Use) { u.Requester.Trust = "other" }},
		"other claims":      {change: func(u *approval.Use) { u.Requester.Claims["run"] = "2" }},
	} {
		use := useApproval("approved")
		if test.change != nil {
			test.change(use)
		}

		got := m.s.Approvals.ForSignature(use, m.s.Time+test.later) != nil
		if got != test.want {
			t.Errorf("%s: allowed = %t, want %t", name, got, test.want)
		}
	}
}

func TestApprovalDecidesWhoseVoteCounts(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	byAnn := askToSign("by-ann", "ANN")
	byAnn.Requester.Account = "account"
	m.ok(byAnn)
	m.ok(askToSign("done", "job"))
	first := approve("done")
	first.Voter.Account = "account"
	m.ok(first)

	renamed := person("bob")
	renamed.Account = "account"
	login := func(mount, role, trust string) approval.Identity {
		return approval.Identity{AuthMount: mount, Role: role, Trust: trust, Name: "ann"}
	}
	for name, test := range map[string]struct {
		id    string
		voter approval.Identity
		want  error
	}{
		"approver":            {"a", person("ann"), nil},
		"unknown request":     {"x", person("ann"), stateerr.ErrRequestClosed},
		"not listed":          {"a", person("eve"), stateerr.ErrNotApprover},
		"other auth method":   {"a", login("x", "r", "t"), stateerr.ErrApproverLogin},
		"other role":          {"a", login("u", "x", "t"), stateerr.ErrApproverLogin},
		"other settings":      {"a", login("u", "r", "x"), stateerr.ErrApproverTrust},
		"requester's name":    {"by-ann", person("ann"), stateerr.ErrOwnRequest},
		"requester's account": {"by-ann", renamed, stateerr.ErrOwnRequest},
		"same name twice":     {"done", person("ann"), stateerr.ErrApprovedTwice},
		"same account twice":  {"done", renamed, stateerr.ErrAccountApproved},
		"already approved":    {"done", person("bob"), stateerr.ErrFullyApproved},
	} {
		vote := approval.Vote{Ref: requestRef(test.id), Voter: test.voter}
		if err := vote.Check(&m.s.Approvals, m.s.Time); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func TestApprovalDecidesWhatWeakensARule(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*approval.Rule)
		want   bool
	}{
		"no change":         {func(*approval.Rule) {}, false},
		"shorter TTL":       {func(r *approval.Rule) { r.TTL-- }, false},
		"fewer approvers":   {func(r *approval.Rule) { r.Approvers = []string{"ann"} }, false},
		"new approver":      {func(r *approval.Rule) { r.Approvers = []string{"ann", "eve"} }, true},
		"fewer approvals":   {func(r *approval.Rule) { r.Required-- }, true},
		"longer TTL":        {func(r *approval.Rule) { r.TTL++ }, true},
		"more signatures":   {func(r *approval.Rule) { r.MaxSignatures++ }, true},
		"other auth method": {func(r *approval.Rule) { r.AuthMount = "x" }, true},
		"other role":        {func(r *approval.Rule) { r.Role = "x" }, true},
		"other settings":    {func(r *approval.Rule) { r.Trust = "x" }, true},
		"pinned requester":  {func(r *approval.Rule) { r.Requester = &approval.Pin{} }, true},
		"any token":         {func(r *approval.Rule) { r.SameToken = false }, true},
	} {
		old := setRule(2).Rule
		old.SameToken = true
		next := *old
		test.change(&next)

		if got := next.Weakens(old); got != test.want {
			t.Errorf("%s: Weakens = %t, want %t", name, got, test.want)
		}
	}
}
