package policy

import "testing"

// The rule for the path with a slash takes nothing away by lacking a capability, be it sudo.
func TestListingThatNeedsSudoIsExplainedByTheRuleThatGrantsIt(t *testing.T) {
	t.Parallel()
	p := mustParse(t, "p", allow("auth/+/accessors", "list,sudo", "auth/+/accessors/*", "list"))
	const path = "auth/token/accessors"
	e := Explain([]*Policy{p}, path, List|Sudo)
	if !Compile(p).Allow(path, List|Sudo) || !e.Allowed || e.Rule.Pattern != "auth/+/accessors" {
		t.Errorf("%+v", e)
	}
}
