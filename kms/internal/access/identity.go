package access

import (
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// LoginIdentity returns who made the login from which t descends. It never looks at a name or at metadata that the
// creator of a token could choose. Error: errs.ApprovalNotAllowed.
func LoginIdentity(v *replica.View, t *authstate.Token) (approval.Identity, error) {
	t = loginToken(v, t)
	if t == nil || t.LoginMount(v.Mounts()) == nil {
		return approval.Identity{}, errs.Errorf(errs.ApprovalNotAllowed,
			"this token doesn't come from a login, so Signet can't tell who you are; log in with an auth method")
	}
	m := t.LoginMount(v.Mounts())
	role := t.Meta[authstate.LoginRole]
	id := approval.Identity{AuthMount: m.UUID, Role: role, Name: role, Claims: t.Meta, Token: t.Accessor}
	if !m.IsExternal() {
		return id, nil
	}
	// Moving a mount revokes its logins, so the prefix is still the one that the login used.
	name, ok := strings.CutPrefix(t.DisplayName, LoginDisplayName(m)+"-")
	if !ok || !ExactName(name) {
		return approval.Identity{}, errs.Errorf(errs.ApprovalNotAllowed,
			"your login's name is too long, isn't printable, or looks like a secret; use a role with another user_claim")
	}
	id.Name = name
	if m.Type != mounts.JWTMount && m.Type != mounts.OIDCMount {
		return id, nil
	}

	proof, person := readProof(t)
	if person.isUnverifiedEmail(name) {
		return approval.Identity{}, errs.Errorf(errs.ApprovalNotAllowed, "your identity provider hasn't verified "+
			"your email address (email_verified is false); verify it there, and log in again")
	}
	id.Trust = proof.Trust
	id.Account = proof.account(person)
	return id, nil
}

// RoleOf returns the label of the role that issued t or its nearest ancestor with a role, or "". The creator of a
// token can't choose it, because metadata counts only for a token from a login.
func RoleOf(v *replica.View, t *authstate.Token) string {
	for ; t != nil; t = v.Token(t.Parent) {
		if t.Role != "" {
			return "token/" + t.Role
		}
		if m := t.LoginMount(v.Mounts()); m != nil {
			return v.Mounts().Label(m.UUID, t.Meta[authstate.LoginRole])
		}
		if len(t.Parent) == 0 {
			break
		}
	}
	return ""
}

// loginToken returns the oldest ancestor of t, or nil if that token is gone.
func loginToken(v *replica.View, t *authstate.Token) *authstate.Token {
	for t != nil && len(t.Parent) != 0 {
		t = v.Token(t.Parent)
	}
	return t
}

// ExactName reports whether a name lacks the marks that a login leaves when it shortens, redacts, or repairs a user
// claim for the display name. Only then can no other claim have the same display name.
func ExactName(name string) bool {
	return !strings.ContainsAny(name, "…\uFFFD") && !strings.Contains(name, "[redacted]")
}

// LoginDisplayName returns the display name of a mount's tokens, which is its path as in Vault.
func LoginDisplayName(m *mounts.Mount) string {
	return strings.ReplaceAll(strings.TrimPrefix(m.Name(), "auth/"), "/", "-")
}

// ApproverIdentity is like LoginIdentity, but accepts only a login's own service token or its console session. People
// hand child tokens to scripts, which must not be able to approve.
func ApproverIdentity(v *replica.View, t *authstate.Token) (approval.Identity, error) {
	if t != nil && t.IsSession() {
		t = v.Token(t.Parent)
	}
	if t != nil && (len(t.Parent) != 0 || t.Batch() != nil) {
		return approval.Identity{}, errs.Errorf(errs.ApprovalNotAllowed,
			"a child token or a batch token can't approve or deny; use the service token from your own login")
	}
	return LoginIdentity(v, t)
}
