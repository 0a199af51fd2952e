package state

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func setPinnedRule() *approval.SetRule {
	c := setRule(2)
	c.Rule.Requester = &approval.Pin{AuthMount: "u", Role: "r", Trust: "t"}
	c.Rule.SameToken = true
	return c
}

func askWithToken() *approval.Create {
	c := askToSign("a", "job")
	c.Requester.Account = "job's"
	c.Requester.Token = "first"
	return c
}

func approveAs(name, account string) *approval.Vote {
	c := approve("a")
	c.Voter.Name = name
	c.Voter.Account = account
	return c
}

func useWithToken(token string) *approval.Use {
	c := useApproval("d")
	c.Requester.Token = token
	c.CountListed = true
	return c
}

func withPinnedRequest(t *testing.T) *machine {
	m := raised(t)
	m.ok(createKey("k", 1))
	m.ok(setPinnedRule())
	m.ok(askWithToken())
	m.ok(approveAs("ann", "ann's"))
	m.s = reread(t, m.s)
	return m
}

func TestApprovalCountsEachAccountOnce(t *testing.T) {
	t.Parallel()
	m := withPinnedRequest(t)

	m.refused(approveAs("bob", "ann's"), stateerr.ErrAccountApproved)
	m.refused(approveAs("bob", "job's"), stateerr.ErrOwnRequest)
	m.ok(approveAs("bob", "bob's"))
}

func TestApprovalIsUsedOnlyByTheTokenThatAsked(t *testing.T) {
	t.Parallel()
	m := withPinnedRequest(t)
	m.ok(approveAs("bob", "bob's"))

	m.refused(useWithToken("second"), stateerr.ErrApprovalRequired)
	m.refused(useWithToken(""), stateerr.ErrApprovalRequired)
	m.ok(useWithToken("first"))
}

func TestApprovalPinAcceptsOnlyItsLogin(t *testing.T) {
	t.Parallel()
	rule := setPinnedRule().Rule

	for trust, want := range map[string]bool{"t": true, "edited": false, "": false} {
		job := person("job")
		job.Trust = trust
		if got := rule.MayAskToSign(&job); got != want {
			t.Errorf("a login with the settings %q may ask: %t, want %t", trust, got, want)
		}
	}
}

func TestApprovalRuleKeepsItsRequester(t *testing.T) {
	t.Parallel()
	m := withPinnedRequest(t)

	for _, change := range []func(*approval.Rule){
		func(r *approval.Rule) { r.SameToken = false },
		func(r *approval.Rule) { r.Requester = nil },
		func(r *approval.Rule) { r.Requester.AuthMount = "other" },
		func(r *approval.Rule) { r.Requester.Role = "other" },
		func(r *approval.Rule) { r.Requester.Trust = "other" },
	} {
		c := setPinnedRule()
		change(c.Rule)
		m.refused(c, stateerr.ErrApprovalRequired)
	}

	incomplete := setPinnedRule()
	incomplete.Rule.Requester.Trust = ""
	m.refused(incomplete, stateerr.ErrBadApprovalRule)
}

func TestApprovalCommandsDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ given, want Command }{
		{askWithToken(), askToSign("a", "job")},
		{approveAs("ann", "ann's"), approve("a")},
		{useWithToken("first"), useApproval("d")},
		{setPinnedRule(), setPinnedRule()}, // it has to wait for the new level
	} {
		if diff := cmp.Diff(test.want, At(test.given, feature.ApprovalBinding-1)); diff != "" {
			t.Errorf("%T at the older level (-want +got):\n%s", test.given, diff)
		}
	}
}
