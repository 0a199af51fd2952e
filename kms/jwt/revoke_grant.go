package jwt

import (
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// grantEntry returns the revocation that removes a user's grant to a client, and revokes the user's
// access tokens at that client.
func (i *IssuerView) grantEntry(subject, client string) issuerstate.Revocation {
	id, key := i.issued.Grant(subject, client), grant.KeyOf(&i.issued, subject, client)
	return issuerstate.Revocation{ID: id[:], CutOff: true, Grant: key[:]}
}

// familyEntry is like grantEntry, but keeps the grant and ends only the token's family. That is nil if
// it has ended already: an old token must not keep revoking the user's other logins.
func (i *IssuerView) familyEntry(c *node.Call, t *credential.GrantToken) (e issuerstate.Revocation, family *grant.Family) {
	hash := t.FamilyHash()
	if family = i.Grant(c, c.View.Grants.Client(i.Name, t.Client), t.Subject).Family(hash); family == nil {
		c.NoteMissing()
		return e, nil
	}
	e = i.grantEntry(t.Subject, t.Client)
	e.Family = hash[:]
	return e, family
}

func (s *Service) auditGrant(i *IssuerView, subject, client string) []audit.Claim {
	return append(s.AuditSubject(gate.HashClaim, i, subject), audit.Claim{Name: "client_id", Value: gate.Scrub(client)})
}

func (f *revokeItem) findGrant(r *revoker, it *RevokeRequest) {
	f.entry = r.issuer.grantEntry(it.Subject, it.ClientID)
	f.id, f.audited.Claims = revocation.ID(f.entry.ID), r.s.auditGrant(r.issuer, it.Subject, it.ClientID)
	r.named = append(r.named, it.ClientID)
}

// findFamily builds the revocation for a code or a refresh token. Error: errs.BadRequest.
func (f *revokeItem) findFamily(r *revoker, text string) error {
	text, err := r.issuer.JoinWrapped(r.c, text)
	if err != nil {
		return err
	}
	t := r.issuer.OpenGrantToken(r.c, text)
	if t == nil {
		return errs.Errorf(errs.BadRequest, "this is not a code or a refresh token of the issuer %s, or it is damaged", r.issuer.Name)
	}
	f.audited.Claims = r.s.auditGrant(r.issuer, t.Subject, t.Client)

	entry, family := r.issuer.familyEntry(r.c, t)
	if family == nil {
		f.out.Expired = true
		return nil
	}
	f.entry = entry
	f.id = revocation.ID(entry.ID)
	return nil
}

// revokeFamily returns the command by which a client revokes a code or a refresh token (RFC 7009,
// section 2.1), or nil if the token is invalid. Error: errs.WrongClient.
func (s *Service) revokeFamily(c *node.Call, a *gate.Admission, i *IssuerView, text string) (state.Command, error) {
	t := i.OpenGrantToken(c, text)
	if t == nil {
		return nil, ignoreInvalid(c, a, "unknown")
	}

	s.NoteFamily(a, i, t)
	if err := requireMayRevoke(c, i.Name, t.Client); err != nil {
		return nil, err
	}

	entry, family := i.familyEntry(c, t)
	if family == nil {
		return nil, nil
	}
	if !mayEndFamily(&c.Caller, t, family) {
		return nil, ignoreInvalid(c, a, "used_code")
	}

	if err := s.limitRevocation(c, i, t.Subject, t.Client); err != nil {
		return nil, err
	}
	return i.revokeCommand(entry), nil
}

// mayEndFamily decides whether presenting a code or a refresh token is enough to end its login. Anyone can claim to be
// a public client, and codes appear in URLs, and so in browser histories and logs. A used code therefore proves nothing
// unless the caller has a credential too (invariant 2: nothing happens without a policy check).
func mayEndFamily(caller *policy.Caller, t *credential.GrantToken, family *grant.Family) bool {
	isCode := t.Generation == 0
	redeemed := family.Generation != 0
	usedCode := isCode && redeemed
	return !usedCode || !caller.Public
}
