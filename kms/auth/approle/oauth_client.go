package approle

import (
	"errors"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/grant"
)

// ClientUse is what a caller wants at an endpoint below /issuers/NAME/.
type ClientUse int

// The uses.
const (
	UseIntrospect ClientUse = iota // needs a secret and a policy
	UseRevoke                      // a client needs no policy; other roles do
	UseToken                       // only for clients
)

// IdentifyClient authenticates the caller of an endpoint below /issuers/NAME/ (RFC 6749, section
// 2.3). id is the name of one of the issuer's clients, or else a role id. secret is empty for a client
// without one. Otherwise it works like [Service.IdentifyApplication].
func (s *Service) IdentifyClient(c *node.Call, issuer, id, secret string, use ClientUse) error {
	if c.Token != nil { // an earlier attempt at this request already identified the caller
		return nil
	}
	if err := s.auth.CheckSpace(); err != nil {
		return err
	}
	l := &clientLogin{issuer: issuer, use: use}
	client, roleID := c.View.Grants.Client(issuer, id), id
	if client != nil {
		l.name, roleID = id, ""
		if role := c.View.AppRole(client.AppRole); role != nil {
			roleID = role.RoleID
		}
	}
	if client == nil || !client.Public() || secret != "" {
		l.secret = &login{service: s, roleID: roleID, secret: credential.SecretIDFrom(secret)}
	}
	t, caller, err := l.identify(c)
	if s.node.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	if i := c.View.Issuer(issuer); i != nil && i.Outbound && i.Deleted == 0 && errors.Is(err, errs.InvalidCredentials) {
		return errs.OutboundIssuer(errs.NotFound, issuer)
	}
	if err == nil && !caller.Public {
		err = s.quota.LimitToken(c, caller)
	}
	if err != nil {
		return err
	}
	counted := c.RateChecked || !caller.Public
	c.SetLogin(l, t, caller)
	c.RateChecked = counted // anybody can give a public client's name, which must not use up its quota
	return nil
}

// clientLogin is the node.Login of a caller below /issuers/NAME/.
type clientLogin struct {
	redact.Secret
	issuer string
	use    ClientUse
	name   string // the client's name, if the request gave it instead of a role id
	secret *login // nil for a client without a secret
}

// identify checks the credentials for the first time, and notes the cause of a failure for the audit
// log.
func (l *clientLogin) identify(c *node.Call) (t *authstate.Token, caller policy.Caller, err error) {
	if l.secret == nil {
		if t, caller, err = l.CallerIn(c.View, c); err != nil {
			c.RefusalFields, c.RefusedApplication = map[string]string{"cause": "client"}, l.name
		}
		return t, caller, err
	}
	found, err := authenticate(c, l.secret.roleID, l.secret.secret.Reveal())
	if err != nil {
		return nil, caller, err
	}
	if t, caller, err = loginCaller(c, found); err != nil {
		c.RefusalFields["cause"] = "address"
	} else if err = l.admit(c.View, c.Path, &caller); err != nil {
		c.RefusalFields["cause"] = "client"
	}
	return t, caller, err
}

// CallerIn implements node.Login. Errors: errs.InvalidCredentials, errs.ApplicationBlocked.
func (l *clientLogin) CallerIn(v *replica.View, c *node.Call) (*authstate.Token, policy.Caller, error) {
	if l.secret != nil {
		t, caller, err := l.secret.CallerIn(v, c)
		if err == nil {
			err = l.admit(v, c.Path, &caller)
		}
		return t, caller, err
	}
	if client := l.client(v, l.name); client == nil || !client.Public() || l.use == UseIntrospect {
		return nil, policy.Caller{}, errs.InvalidCredentials
	}
	if err := access.CheckApplication(v, l.name); err != nil {
		return nil, policy.Caller{}, errs.InvalidCredentials // the reason for a block is not public
	}
	caller := policy.Caller{DisplayName: PublicClient, Application: l.name, Remote: c.Remote, Endpoint: c.Path, Public: true}
	// Anybody can give the name, so the application's policies can deny the endpoint but grant nothing.
	if app := v.Application(l.name); app != nil && access.PoliciesACL(v, app.Policies).Capabilities(c.Path)&policy.Deny != 0 {
		caller.Endpoint = ""
	}
	return &authstate.Token{DisplayName: PublicClient, Application: l.name}, caller, nil
}

// PublicClient is the display name of a client without a secret in audit records.
const PublicClient = "public client"

// admit gives a caller with valid AppRole credentials the rights of a client, if they are a client's.
// The role is checked at each request, because it may have changed since the client was written.
func (l *clientLogin) admit(v *replica.View, path string, caller *policy.Caller) error {
	role := v.AppRoleByID(l.secret.roleID)
	client := l.client(v, caller.Application)
	isClient := client != nil && role != nil && client.AppRole == role.Name && !role.NoSecretID && (l.name == "" || l.name == client.Name)
	switch {
	case isClient && l.use != UseIntrospect:
		caller.Endpoint = path
	case !isClient && (l.name != "" || l.use == UseToken):
		return errs.InvalidCredentials
	}
	return nil
}

// client returns a client of the issuer, or nil if either is missing or deleted.
func (l *clientLogin) client(v *replica.View, name string) *grant.Client {
	if i := v.Issuer(l.issuer); i == nil || i.Deleted != 0 {
		return nil
	}
	return v.Grants.Client(l.issuer, name)
}

// SpendUse implements node.Login.
func (l *clientLogin) SpendUse(c *node.Call) error {
	if l.secret == nil {
		return nil
	}
	return l.secret.SpendUse(c)
}
