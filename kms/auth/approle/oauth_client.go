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

	l := s.newClientLogin(c.View, issuer, id, secret, use)
	t, caller, err := l.identify(c)
	if s.node.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	if errors.Is(err, errs.InvalidCredentials) && isOutbound(c.View, issuer) {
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

// isOutbound reports whether the issuer signs only for a third-party API, and so has no clients.
func isOutbound(v *replica.View, issuer string) bool {
	i := v.Issuer(issuer)
	return i != nil && i.Outbound && i.Deleted == 0
}

// newClientLogin decides which credentials a request has to prove. Only a public client that sends no secret is spared
// the check of a secret ID.
func (s *Service) newClientLogin(v *replica.View, issuer, id, secret string, use ClientUse) *clientLogin {
	l := &clientLogin{issuer: issuer, use: use}
	roleID := id

	if client := v.Grants.Client(issuer, id); client != nil {
		l.name = id
		if client.Public() && secret == "" {
			return l
		}

		roleID = "" // a client without a role fails like an unknown role ID
		if role := v.AppRole(client.AppRole); role != nil {
			roleID = role.RoleID
		}
	}

	l.secret = &login{service: s, roleID: roleID, secret: credential.SecretIDFrom(secret)}
	return l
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
func (l *clientLogin) identify(c *node.Call) (*authstate.Token, policy.Caller, error) {
	if l.secret == nil {
		t, caller, err := l.publicCaller(c.View, c)
		if err != nil {
			c.RefusalFields = map[string]string{"cause": "client"}
			c.RefusedApplication = l.name
		}
		return t, caller, err
	}

	found, err := authenticate(c, l.secret.roleID, l.secret.secret.Reveal())
	if err != nil {
		return nil, policy.Caller{}, err
	}
	l.secret.roleID = found.role.RoleID

	t, caller, err := loginCaller(c, found)
	if err != nil {
		c.RefusalFields["cause"] = "address"
		return nil, policy.Caller{}, err
	}
	if err := l.admit(c.View, c.Path, &caller); err != nil {
		c.RefusalFields["cause"] = "client"
		return nil, policy.Caller{}, err
	}
	return t, caller, nil
}

// CallerIn implements node.Login. Errors: errs.InvalidCredentials, errs.ApplicationBlocked.
func (l *clientLogin) CallerIn(v *replica.View, c *node.Call) (*authstate.Token, policy.Caller, error) {
	if l.secret == nil {
		return l.publicCaller(v, c)
	}

	t, caller, err := l.secret.CallerIn(v, c)
	if err == nil {
		err = l.admit(v, c.Path, &caller)
	}
	return t, caller, err
}

// publicCaller returns the caller for a client that gave only its name. Anybody can give that name, so the caller gets
// this endpoint and none of its application's grants (invariant 2: nothing happens without a policy check).
func (l *clientLogin) publicCaller(v *replica.View, c *node.Call) (*authstate.Token, policy.Caller, error) {
	client := l.client(v, l.name)
	isPublic := client != nil && client.Public()
	if !isPublic || l.use == UseIntrospect {
		return nil, policy.Caller{}, errs.InvalidCredentials
	}
	if err := access.CheckApplication(v, l.name); err != nil {
		return nil, policy.Caller{}, errs.InvalidCredentials // the reason for a block is not public
	}

	caller := policy.Caller{DisplayName: PublicClient, Application: l.name, Remote: c.Remote, Public: true}
	acl := access.PoliciesACL(v, v.Application(l.name).Policies)
	denied := acl.Capabilities(c.Path)&policy.Deny != 0
	if !denied {
		caller.Endpoint = c.Path
	}
	return &authstate.Token{DisplayName: PublicClient, Application: l.name}, caller, nil
}

// PublicClient is the display name of a client without a secret in audit records.
const PublicClient = "public client"

// admit decides what a caller with valid AppRole credentials may do at the endpoint (invariant 2: nothing happens
// without a policy check). A client needs no policy, except to introspect. Any other role always needs one, and can
// neither get tokens nor use a client's name.
func (l *clientLogin) admit(v *replica.View, path string, caller *policy.Caller) error {
	if l.isClient(v, caller.Application) {
		if l.use != UseIntrospect {
			caller.Endpoint = path
		}
		return nil
	}

	claimsToBeClient := l.name != ""
	if claimsToBeClient || l.use == UseToken {
		return errs.InvalidCredentials
	}
	return nil
}

// isClient reports whether the verified credentials are the secret of the application's client. It checks the role at
// each request, because the role may have changed since the client was written.
func (l *clientLogin) isClient(v *replica.View, application string) bool {
	role := v.AppRoleByID(l.secret.roleID)
	client := l.client(v, application)
	if role == nil || client == nil {
		return false
	}

	isClientsRole := client.AppRole == role.Name
	provedSecret := !role.NoSecretID
	namesOtherClient := l.name != "" && l.name != client.Name
	return isClientsRole && provedSecret && !namesOtherClient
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
