package approle

import (
	"context"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// login holds the AppRole credentials that a request presented instead of a token. See
// [Service.IdentifyApplication].
type login struct {
	redact.Secret
	service *Service
	roleID  string // once verified, as the role stores it, without the quotes or spaces that it was sent with
	secret  credential.SecretIDText
	removed *authstate.SecretID // the secret id's deleted record, if this request consumed the only remaining use
}

// authenticate verifies credentials of any mount. It returns errs.InvalidCredentials for bad ones, and
// errs.ApplicationBlocked for valid credentials of a blocked application.
func authenticate(c *node.Call, roleID, secretID string) (*credentials, error) {
	found, err := verify(c, nil, roleID, secretID)
	if err != nil {
		return nil, err
	}
	return found, auth.CheckApplication(c.View, found.role.Application)
}

// SpendUse implements node.Login. It consumes one use of the secret id, if its uses are limited.
func (l *login) SpendUse(c *node.Call) error {
	found, err := authenticate(c, l.roleID, l.secret.Reveal())
	if err != nil {
		return err
	}
	if !found.hasUseLimit() {
		return nil
	}

	cmd := &authstate.UseSecretID{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash()}
	ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
	defer cancel()
	if err := l.service.auth.Spend(ctx, c, found.login(c), "auth/approle/use", cmd); err != nil {
		return err
	}

	if c.View.SecretID(found.role.Name, found.hash()) == nil {
		l.removed = found.secret
	}
	return nil
}

// CallerIn implements node.Login. It checks the AppRole credentials against the given view of the
// state and returns the caller that they identify.
// Errors: errs.InvalidCredentials, errs.ApplicationBlocked.
func (l *login) CallerIn(v *replica.View, c *node.Call) (*authstate.Token, policy.Caller, error) {
	at := *c
	at.View = v

	found, err := l.reauthenticate(&at)
	if err != nil {
		return nil, policy.Caller{}, err
	}
	return loginCaller(&at, found)
}

// reauthenticate checks the credentials again in c.View (invariant 7: access is checked again at the end of a request).
// If this request consumed the secret ID's last use, its record is gone, so the kept copy stands in for it.
func (l *login) reauthenticate(c *node.Call) (*credentials, error) {
	if l.removed == nil {
		return authenticate(c, l.roleID, l.secret.Reveal())
	}

	role := c.View.AppRoleByID(l.roleID)
	sameRole := role != nil && role.Name == l.removed.Role && role.Application == c.Caller.Application
	if !sameRole || violatedLimit(role, l.removed, c.Remote, c.Now()) != "" {
		return nil, errs.InvalidCredentials
	}
	return &credentials{role: role, secret: l.removed}, auth.CheckApplication(c.View, role.Application)
}

// loginCaller returns the caller for verified AppRole credentials, along with a placeholder token.
// The placeholder is never stored and cannot create child tokens: see node.Call.UseConsumed.
// Error: errs.InvalidCredentials.
func loginCaller(c *node.Call, found *credentials) (*authstate.Token, policy.Caller, error) {
	// No token is issued here, so the addresses that a login would bind its token to apply to this request.
	if !auth.AddressAllowed(found.tokenCIDRs(), c.Remote) {
		return nil, policy.Caller{}, errs.InvalidCredentials
	}

	role := found.role
	label := c.View.Mounts().RoleLabel(role.Name)
	t := &authstate.Token{
		Accessor:    "approle:" + label,
		DisplayName: "approle",
		Policies:    role.LoginPolicies(c.View.Application(role.Application)),
		Application: role.Application,
	}
	if found.secret != nil {
		t.Accessor = found.secret.Accessor
		t.Expire = found.secret.Expire
	}

	caller := policy.Caller{
		Accessor:    t.Accessor,
		DisplayName: t.DisplayName,
		Application: t.Application,
		Policies:    t.Policies,
		Remote:      c.Remote,
		ACL:         access.PoliciesACL(c.View, t.Policies),
		Role:        label,
	}
	return t, caller, nil
}

// IdentifyApplication implements HTTP Basic authentication (RFC 6749, section 2.3.1). It checks
// credentials like Login, but creates no token. The request runs with the same policies and
// application identity as a token from a login, except that it cannot create or renew tokens. A use
// of the secret id is consumed only after the body is read, in [node.Node.Reauthenticate].
//
// Like [node.Node.Identify], it does not audit failures; pass them to [node.Node.Reject]. The
// request counts against the application's rate limits. Per-token limits also apply, keyed by the
// secret id's accessor.
//
// Errors: errs.InvalidCredentials, which does not reveal which check failed;
// errs.ApplicationBlocked; errs.RateLimited; errs.AuditUnavailable.
func (s *Service) IdentifyApplication(c *node.Call, roleID, secretID string) error {
	if c.Token != nil { // an earlier attempt at this request already identified the caller
		return nil
	}
	if err := s.auth.CheckSpace(); err != nil {
		return err
	}
	found, err := authenticate(c, roleID, secretID)
	if s.node.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	if err != nil {
		return err
	}
	t, caller, err := loginCaller(c, found)
	if err != nil {
		c.RefusalFields["cause"] = "address"
		return err
	}
	if err := s.quota.LimitToken(c, caller); err != nil {
		return err
	}
	c.SetLogin(&login{service: s, roleID: found.role.RoleID, secret: credential.SecretIDFrom(secretID)}, t, caller)
	return nil
}
