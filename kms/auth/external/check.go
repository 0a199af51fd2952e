package external

import (
	"fmt"
	"slices"
)

// Check is the result of one rule. A decision that returns checks needs no node, so a table can test it, and the same
// decision serves a login, an explanation, and a renewal.
type Check struct {
	Rule string
	Err  error // why the credential fails the rule, or nil if it passes; see [Attempt.Fail] for who sees it
	Told error // the error for the client, if this is the first rule that fails
}

// Passed returns the check of a rule that the credential satisfies.
func Passed(rule string) Check { return Check{Rule: rule} }

// Failed returns the check of a rule that the credential fails. The arguments are those of [Attempt.Fail].
func Failed(rule string, told error, detail string, args ...any) Check {
	return Check{Rule: rule, Err: fmt.Errorf(detail, args...), Told: told}
}

// FirstFailure returns the first check that failed, or nil.
func FirstFailure(checks []Check) *Check {
	i := slices.IndexFunc(checks, func(check Check) bool { return check.Err != nil })
	if i < 0 {
		return nil
	}
	return &checks[i]
}

// Report notes the checks in order, and reports whether all of them passed.
func (a *Attempt) Report(checks ...Check) bool {
	for _, check := range checks {
		if check.Err == nil {
			a.Pass(check.Rule)
		} else {
			a.Fail(check.Rule, check.Told, "%v", check.Err)
		}
	}
	return FirstFailure(checks) == nil
}
