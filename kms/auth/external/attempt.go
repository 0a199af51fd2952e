package external

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Verify checks a credential. It chooses the role with [Attempt.UseRole], reports each rule with
// [Attempt.Report], [Attempt.Pass], or [Attempt.Fail], and goes on after a failure where it can, so that an
// explanation is complete. It returns the identity, or nil after a failure.
//
// A request is verified again if its role changes meanwhile. What may be done only once goes into Call.Kept.
type Verify func(*Attempt) *Identity

// Identity is what a verified credential says about its holder.
type Identity struct {
	Name  string            // follows the mount's name in the token's display name
	Meta  map[string]string // the token's metadata, which profiles and the audit log trust
	Proof func() []byte     // returns what a service token keeps for auth.Renewer; it is never shown

	BatchProof func() []byte // see auth.Login; it may be nil
}

// Attempt is one login, the explanation of a login, or a renewal.
type Attempt struct {
	Call    *node.Call
	Mount   *mounts.Mount
	Config  *authstate.ExternalConfig // nil if the mount has no settings
	Role    *authstate.ExternalRole   // set by UseRole
	Explain bool                      // an operator asks, and no token is issued
	Renewal bool                      // see NewRenewal

	checks  []wire.LoginCheck
	failed  wire.LoginCheck // the first check that failed
	refusal error           // what the client is told about it
	aborted error           // see Abort
}

// maxDetail limits the text of a check, in bytes, since it quotes claims.
const maxDetail = 512

// Pass notes that the credential satisfies a rule.
func (a *Attempt) Pass(rule string) {
	if a.Explain {
		a.checks = append(a.checks, wire.LoginCheck{Rule: rule, Passed: true})
	}
}

// Fail notes that the credential fails a rule. If it is the first, the client gets told, which is
// errs.LoginRefused or errs.LoginDenied with Vault's text. Only the audit log and an explanation have
// the detail, which may quote claims, but never the credential.
func (a *Attempt) Fail(rule string, told error, detail string, args ...any) {
	check := wire.LoginCheck{Rule: rule, Detail: shorten(gate.Scrub(fmt.Sprintf(detail, args...)), maxDetail)}
	a.checks = append(a.checks, check)

	if a.refusal == nil {
		a.failed = check
		a.refusal = told
	}
}

// Abort notes that the node had no CPU time to check the credential. The request fails with err, which says nothing
// about the credential.
func (a *Attempt) Abort(err error) { a.aborted = err }

// Aborted returns the error that was passed to Abort, or nil.
func (a *Attempt) Aborted() error { return a.aborted }

// Failed reports whether a rule has failed.
func (a *Attempt) Failed() bool { return a.refusal != nil }

// FailedRule returns the first rule that has failed, or "".
func (a *Attempt) FailedRule() string { return a.failed.Rule }

// LacksVerdict reports whether the first failure was that of another server; see [NoVerdict].
func (a *Attempt) LacksVerdict() bool { return errs.Subcode(a.refusal) == wire.SubcodeNoVerdict }

// UseRole sets a.Role to the named role, and reports whether it exists. If not, the attempt fails with told.
// Vault's names are in lower case, so that spelling is tried too.
func (a *Attempt) UseRole(name string, told error) bool {
	name = strings.TrimSpace(name)
	for _, spelling := range []string{name, strings.ToLower(name)} {
		if a.Role = a.Call.View.ExternalRole(a.Mount.RoleName(spelling)); a.Role != nil {
			return true
		}
	}
	a.Call.NoteMissing() // the creation of a role does not wait for all nodes
	a.Fail("role", told, "%s has no role %s", a.Mount.Name(), QuoteName(name))
	return false
}

// QuoteName quotes a name that a client sent, unless it cannot be one and so may be a credential.
func QuoteName(name string) string {
	malformed := name != "" && !mountpath.ValidName(name)
	if malformed || gate.LooksSecret(name) {
		return "(not a name)"
	}
	return fmt.Sprintf("%q", name)
}

// run calls verify, and adds the rules that all methods share. It returns nil if any has failed.
func (a *Attempt) run(verify Verify) *Identity {
	id := verify(a)
	if a.aborted != nil {
		return nil
	}

	a.applySharedRules(id)
	if a.Failed() {
		return nil
	}
	return id
}

// shorten cuts s to at most the given number of bytes, and marks the cut.
func shorten(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most-len("…")], "") + "…"
}
