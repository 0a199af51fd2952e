package oauth

import (
	"cmp"
	"context"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
)

// ListGrants returns a user's grants, from a state that has every acknowledged write. The caller
// needs the update capability. Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest.
func (s *Service) ListGrants(c *node.Call, issuer string, req wire.GrantsRequest) (wire.Grants, error) {
	out := wire.Grants{Grants: []wire.Grant{}}
	err := s.node.Read(c, node.Operation{Name: "jwt/grants", Need: policy.Update}, func(a *gate.Admission) error {
		a.Record.Issuer = issuer
		i, err := jwt.FindIssuer(c.View, issuer)
		if err := cmp.Or(err, checkSubject(req.Subject)); err != nil {
			return err
		}
		a.Record.Claims = s.jwt.AuditSubject(gate.HashListedSubject, i, req.Subject)
		c.NoteMissing() // a consent does not wait for all nodes
		for _, g := range c.View.Grants.GrantsOf(issuer, new(c.View.IssuedKey(i.Issuer)), req.Subject, grant.Seconds(c.Now())) {
			out.Grants = append(out.Grants, describeGrant(g, c.View.Grants.Client(issuer, g.Client)))
		}
		return nil
	})
	return out, err
}

func describeGrant(g *grant.Grant, client *grant.Client) wire.Grant {
	d := wire.Grant{
		ClientID: g.Client, Scope: g.Scope, Claims: jsontext.Value("{}"), Logins: []wire.GrantLogin{},
		Created: timeOf(g.Created), Used: timeOf(g.Used),
	}
	if len(g.Rights) != 0 {
		d.Claims = g.Rights
	}
	for _, f := range g.Families {
		if f.Generation != 0 && client.May(grant.RefreshToken) {
			d.RefreshTokens++
		}
		if f.Generation == 0 || client.May(grant.RefreshToken) { // an unused code is a login too
			d.Logins = append(d.Logins, wire.GrantLogin{Family: f.ID(), SID: f.SID, Created: timeOf(f.Begun), Used: timeOf(f.Turned), ExpiresAt: timeOf(f.Ends())})
		}
	}
	return d
}

func timeOf(seconds uint32) time.Time { return time.Unix(int64(seconds), 0).UTC() }

// ReplaceGrant sets the scope and the rights of an existing grant. Every later refresh gets them;
// access tokens keep theirs. The caller needs the update capability.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.NotFound, errs.BadRequest, errs.ClaimNotAllowed;
// errors from [node.Node.Write].
func (s *Service) ReplaceGrant(ctx context.Context, c *node.Call, issuer string, req wire.GrantRequest) (wire.Grant, error) {
	dropsRights := false
	_, err := s.node.Write(ctx, c, node.Operation{Name: "jwt/grant/replace", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Issuer = issuer
		i, err := jwt.FindIssuer(c.View, issuer)
		if err := cmp.Or(err, s.awaitGrantLevel(ctx)); err != nil {
			return nil, err
		}
		client, err := findClient(c, i, req.ClientID, req.Subject)
		if err != nil {
			return nil, err
		}
		terms, err := termsOf(i, client, &req)
		if err != nil {
			return nil, jwt.RefuseClaim(a, err)
		}
		a.Record.Claims = s.jwt.AuditSubject(gate.HashReplacedSubject, i, req.Subject)
		a.Note("client_id", client.Name)
		s.noteTerms(a, i, terms.Scope, terms.Rights)
		old := i.Grant(c, client, req.Subject)
		if old == nil {
			return nil, errNoGrant
		}
		dropsRights = len(old.Rights) != 0 && req.Claims.Kind() != '{'
		return &state.ReplaceGrant{IssuerRef: issuerRef(i.Issuer), Terms: terms}, nil
	})
	if err != nil {
		return wire.Grant{}, err
	}
	if dropsRights {
		c.Warn("the request has no 'claims', so all of the grant's claims were removed; to restore them, " +
			"send them again")
	}
	if i, err := jwt.FindIssuer(c.View, issuer); err == nil {
		client := c.View.Grants.Client(issuer, req.ClientID)
		if g := i.Grant(c, client, req.Subject); g != nil {
			return describeGrant(g, client), nil
		}
	}
	return wire.Grant{}, errNoGrant // this is a retry, and the grant has since been removed
}

// noteTerms adds the scope and a keyed hash of the rights to the audit record.
func (s *Service) noteTerms(a *gate.Admission, i *jwt.IssuerView, scope string, rights []byte) {
	a.Note("scope", scope)
	a.Note("rights", s.node.Gate.Hash(audit.Domain{Kind: gate.HashClaim, Key: i.UUID}, rights))
}

var errNoGrant = errs.Errorf(errs.NotFound, "the user has no grant to this client; a login at jwt/grant/:issuer/:profile creates one (signet grant create)")

// termsOf validates a grant's new scope and rights against the client's profiles. Errors:
// errs.BadRequest, *profile.ClaimError.
func termsOf(i *jwt.IssuerView, client *grant.Client, r *wire.GrantRequest) (t grant.Terms, err error) {
	if r.Scope == nil {
		return t, errs.Invalid("scope",
			"is required, because an update replaces both the grant's scope and its claims")
	}
	var profiles []*profile.Rules
	for _, name := range client.Profiles {
		if i.HasProfile(name) {
			rules, err := i.Rules(name)
			if err != nil {
				return t, err
			}
			profiles = append(profiles, rules)
		}
	}
	identity, rights, err := splitClaims(r.Claims, profiles...)
	if err != nil {
		return t, err
	}
	if identity != nil {
		return t, errs.Invalid("claims", "can't include identity claims (such as email or auth_time) or a profile's "+
			"per_login claims; they are stored in refresh tokens, so only a new login can change them")
	}
	var refused error
	for _, rules := range profiles {
		if refused = rules.CheckClaimNames(rights); refused == nil {
			break
		}
	}
	if refused != nil {
		return t, refused
	}
	scope, err := grantScope(*r.Scope, profiles...)
	return grant.Terms{Ref: grantRef(client, r.Subject), Scope: scope, Rights: rights}, err
}
