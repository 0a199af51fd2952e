//go:build linux || darwin

package jwt

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// findLogins builds the revocations that end a user's logins with a given sid or id. One session of a login
// server may have logins at several clients. Error: errs.BadRequest.
func (f *revokeItem) findLogins(r *revoker, it *RevokeRequest) error {
	hash, err := hex.DecodeString(it.Family)
	switch {
	case (it.SID == "") == (it.Family == ""):
		return errs.Errorf(errs.BadRequest, "set exactly one of 'sid' and 'family' to revoke one login, "+
			"or omit both to revoke all of the user's logins")
	case it.Subject == "" || it.Token != "" || it.JTI != "" || it.Expires != 0 || it.IssuedBefore != 0:
		return errs.Errorf(errs.BadRequest,
			"'sid' and 'family' require 'sub', and can't be combined with any other field except 'client_id'")
	case it.Family != "" && (err != nil || len(hash) != len(grant.FamilyHash{})):
		return errs.Errorf(errs.BadRequest, "'family' must be 16 hexadecimal digits, as jwt/grants lists it (signet grant list)")
	case max(len(it.Subject), len(it.ClientID)) > MaxRevokedName || len(it.SID) > grant.MaxSID:
		return errs.Errorf(errs.BadRequest, "'sub' and 'client_id' must be at most %d bytes, and 'sid' at most %d", MaxRevokedName, grant.MaxSID)
	}
	i, c := r.issuer, r.c
	c.NoteMissing() // a consent does not wait for all nodes
	var entries []issuerstate.Revocation
	var ended []string
	withoutSID := false
	for _, g := range c.View.Grants.GrantsOf(i.Name, &i.issued, it.Subject, grant.Seconds(c.View.Time)) {
		for _, family := range g.Families {
			switch {
			case it.ClientID != "" && it.ClientID != g.Client:
			case it.SID != "" && family.SID == it.SID, slices.Equal(family.Hash[:], hash):
				e := i.grantEntry(g.Subject, g.Client)
				e.Family = family.Hash[:]
				entries, ended = append(entries, e), append(ended, family.ID())
			case it.SID != "" && family.SID == "":
				withoutSID = true
			}
		}
	}
	f.audited.Claims = r.s.AuditSubject(gate.HashClaim, i, it.Subject)
	if entries == nil {
		f.out.Expired = true
		text := "nothing was revoked: the user has no such login, or it has already expired or been revoked"
		if c.Replayed { // the first request may have ended it
			text = "this request is a retry, and the user has no such login anymore"
		} else if withoutSID {
			text += "; some logins have no sid, so revoke them by the 'family' that jwt/grants lists " +
				"(signet grant list)"
		}
		c.Warn(text)
		return nil
	}
	f.audited.Claims = append(f.audited.Claims, audit.Claim{Name: "family", Value: strings.Join(ended, " ")})
	f.entry, f.more, f.id = entries[0], entries[1:], revocation.ID(entries[0].ID)
	return nil
}

// Vouched reports whether a refresh token is useless to a thief, and all nodes know what follows from that: see
// grant.Turn.Vouched.
func Vouched(c *node.Call, client *grant.Client, t *credential.GrantToken) bool {
	return client.Vouches(t.VouchingKey()) && c.View.Membership.Level >= feature.VouchedRefresh
}

// introspectRefreshToken describes a refresh token of the calling client that would work now (RFC 7662,
// section 2.1). For any other text it returns nil. The response has no aud and no token_type, and a request
// with an audience gets none, so that it cannot be taken for that of an access token.
func (s *Service) introspectRefreshToken(c *node.Call, a *gate.Admission, i *IssuerView, f *Form) []byte {
	t := i.OpenGrantToken(c, f.Token)
	if t == nil || t.Generation == 0 || t.Client != c.Caller.Application || f.Audience != "" {
		return nil
	}
	c.NoteMissing() // a turn does not wait for all nodes
	out := i.describeRefreshToken(c, t)
	if out == nil {
		return nil
	}
	c.Require(func(now *node.Call) error {
		if i, err := FindIssuer(now.View, i.Name); err != nil || i.describeRefreshToken(now, t) == nil {
			return errs.Errorf(errs.Busy, "the token became inactive during the request, so the response was withheld; try again")
		}
		return nil
	})
	s.NoteFamily(a, i, t)
	a.Record.Input = s.node.Hash(gate.HashToken, i.UUID, []byte(f.Token))
	return encodeDocument(out)
}

// describeRefreshToken returns nil unless the token would refresh now. It also does for an application that may
// be asking about what an end user sent as an access token: a resource server, or that of a public client, whose
// refresh tokens the users hold.
func (i *IssuerView) describeRefreshToken(c *node.Call, t *credential.GrantToken) *wire.Introspection {
	client, app := c.View.Grants.Client(i.Name, t.Client), c.View.Application(t.Client)
	if client == nil || app == nil || client.Public() || !client.May(grant.RefreshToken) || !slices.Contains(client.Profiles, t.Profile) {
		return nil
	}
	_, resourceServer := app.Metadata[AudienceMetadata]
	g, now := i.Grant(c, client, t.Subject), grant.Seconds(c.Now())
	family := g.Family(t.FamilyHash())
	rules, err := i.Rules(t.Profile)
	if resourceServer || err != nil || family == nil || now >= family.Ends() || family.Reused(t.Generation, now, Vouched(c, client, t)) {
		return nil
	}
	scope := rules.Grantable(profile.CommonScopes(t.Scope, g.Scope))
	if scope == "" && t.Scope != "" {
		return nil
	}
	out := &wire.Introspection{Active: true, Issuer: i.URL, ClientID: t.Client, Expires: int64(family.Ends()) - c.View.AheadSeconds(), Scope: scope}
	if !rules.Opaque() { // the client of opaque tokens sees no claims
		out.Subject = t.Subject
	}
	return out
}
