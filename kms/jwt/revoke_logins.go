package jwt

import (
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// findLogins builds the revocations that end a user's logins with a given sid or family. One session of a login
// server may have logins at several clients.
func (f *revokeItem) findLogins(r *revoker, it *RevokeRequest) {
	r.c.NoteMissing() // a consent does not wait for all nodes
	f.audited.Claims = r.s.AuditSubject(gate.HashClaim, r.issuer, it.Subject)

	view := r.c.View
	grants := view.Grants.GrantsOf(r.issuer.Name, &r.issuer.issued, it.Subject, grant.Seconds(view.Time))
	logins, mayHaveMissed := it.selectLogins(grants)
	if len(logins) == 0 {
		f.out.Expired = true
		r.c.Warn(noLoginWarning(r.c.Replayed, mayHaveMissed))
		return
	}

	var entries []issuerstate.Revocation
	var ids []string
	for _, login := range logins {
		entry := r.issuer.grantEntry(login.grant.Subject, login.grant.Client)
		entry.Family = login.family.Hash[:]
		entries = append(entries, entry)
		ids = append(ids, login.family.ID())
	}

	f.entry = entries[0]
	f.more = entries[1:]
	f.id = revocation.ID(f.entry.ID)
	f.audited.Claims = append(f.audited.Claims, audit.Claim{Name: "family", Value: strings.Join(ids, " ")})
}

// selectedLogin is one refresh token family, and the grant that it belongs to.
type selectedLogin struct {
	grant  *grant.Grant
	family grant.Family
}

// selectLogins decides which of a user's logins a valid request ends. mayHaveMissed is true if the request names a
// sid, and a login has none to compare it with.
func (it *RevokeRequest) selectLogins(grants []*grant.Grant) (logins []selectedLogin, mayHaveMissed bool) {
	bySID := it.SID != ""
	hash, byFamily := parseFamily(it.Family)

	for _, g := range grants {
		if it.ClientID != "" && it.ClientID != g.Client {
			continue
		}
		for _, family := range g.Families {
			switch {
			case bySID && family.SID == it.SID, byFamily && family.Hash == hash:
				logins = append(logins, selectedLogin{grant: g, family: family})
			case bySID && family.SID == "":
				mayHaveMissed = true
			}
		}
	}
	return logins, mayHaveMissed
}

func noLoginWarning(retry, mayHaveMissed bool) string {
	const nothing = "nothing was revoked: the user has no such login, or it has already expired or been revoked"
	switch {
	case retry: // the first request may have ended the login
		return "this request is a retry, and the user has no such login anymore"
	case mayHaveMissed:
		return nothing + "; some logins have no sid, so revoke them by the 'family' that jwt/grants lists " +
			"(signet grant list)"
	}
	return nothing
}
