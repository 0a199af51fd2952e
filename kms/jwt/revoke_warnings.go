package jwt

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/grant"
)

// padded reports whether an identifier has white space or a byte order mark around it, as when read
// from a CRLF file. It is not trimmed, because a claim may legitimately contain white space.
func padded(name string) bool {
	return strings.Trim(strings.TrimSpace(name), "\ufeff") != name
}

// WarnOfSubject adds a warning to the call if a user's sub has white space or a byte order mark
// around it, or an invisible character in it.
func WarnOfSubject(c *node.Call, subject string) {
	if padded(subject) {
		c.Warn("'sub' has white space or a byte order mark around it: it is not trimmed, so it names a different user")
	} else if profile.HasHiddenText(subject) {
		c.Warn("'sub' has an invisible character: it is not removed, so it names a different user")
	}
}

// warnOfItems warns of revocations that probably do less than the caller means.
func (r *revoker) warnOfItems() {
	if r.anyName(padded) {
		r.c.Warn("a jti, sub or client_id has white space or a byte order mark around it: only tokens that match it exactly are revoked")
	} else if r.anyName(profile.HasHiddenText) {
		r.c.Warn("a jti, sub or client_id has an invisible character: only tokens that match it exactly are revoked")
	}
	if r.anyName(isToken) {
		r.c.Warn("a jti, sub, or client_id contains a whole token, which wasn't revoked; to revoke it, " +
			"send it as 'token'")
	}
	if slices.ContainsFunc(r.items, func(it RevokeRequest) bool { return it.Expires > 100*wallSeconds(r.c) }) {
		r.c.Warn("'exp' seems to be in milliseconds, not seconds, and is ignored: the revocation is kept for the issuer's longest token lifetime")
	}
	// The other warnings are only for a caller who may read what they reveal.
	profiles := slices.Collect(maps.Keys(r.issuer.profiles))
	if slices.ContainsFunc(profiles, func(name string) bool {
		return !r.c.Caller.Allow("jwt/issuers/"+r.issuer.Name+"/profiles/"+name, policy.Read)
	}) {
		profiles = nil
	}
	r.warnOfUsers("'sub' was revoked, but it doesn't match the subject pattern of any of the issuer's profiles; "+
		"check its spelling", func(it *RevokeRequest) bool {
		return r.issuer.RefusesSubject(profiles, it.Subject)
	})
	if !r.c.Caller.Allow("jwt/grants/"+r.issuer.Name, policy.Update) {
		return
	}
	r.warnOfUsers("the user had no grant to this client: check 'sub' and 'client_id' at jwt/grants/:issuer (signet grant list); matching tokens are revoked anyway", func(it *RevokeRequest) bool {
		if it.ClientID == "" || r.issuer.Grant(r.c, r.c.View.Grants.Client(r.issuer.Name, it.ClientID), it.Subject) != nil {
			return false
		}
		r.c.NoteMissing() // a consent does not wait for all nodes
		return true
	})
	r.warnOfUsers("'client_id' is empty, so the user is logged out of every client, but no grant is removed: name a client to remove its grant", func(it *RevokeRequest) bool {
		return it.EmptyClientID && it.SID+it.Family == "" && len(r.c.View.Grants.GrantsOf(r.issuer.Name, &r.issuer.issued, it.Subject, grant.Seconds(r.c.View.Time))) != 0
	})
}

// anyName reports whether the jti, sub or client_id of any item matches.
func (r *revoker) anyName(matches func(string) bool) bool {
	return slices.ContainsFunc(r.items, func(it RevokeRequest) bool { return matches(it.JTI) || matches(it.Subject) || matches(it.ClientID) })
}

func isToken(text string) bool {
	return credential.IsGrantToken(text) || credential.IsOpaqueToken(text) || strings.HasPrefix(text, "eyJ") && strings.Count(text, ".") >= 2
}

// warnOfUsers adds one warning if it applies to any valid item that has a subject.
func (r *revoker) warnOfUsers(text string, applies func(*RevokeRequest) bool) {
	var found []int
	for n := range r.items {
		if it := &r.items[n]; it.Subject != "" && r.found[n].out.Err == nil && applies(it) {
			found = append(found, n)
		}
	}
	switch {
	case len(found) == 0:
		return
	case len(found) > 1:
		text = fmt.Sprintf("batch_input[%d] and %d more: %s", found[0], len(found)-1, text)
	case r.batch:
		text = fmt.Sprintf("batch_input[%d]: %s", found[0], text)
	}
	r.c.Warn(text)
}

// RefusesSubject reports whether the subject patterns of all the named profiles refuse a subject. It
// skips deleted profiles, and reports false if none is left.
func (i *IssuerView) RefusesSubject(profiles []string, subject string) (refused bool) {
	for _, name := range profiles {
		if p := i.profiles[name]; p != nil {
			if rules, err := p.rules(); err != nil || rules.MatchesSubject(subject) {
				return false
			}
			refused = true
		}
	}
	return refused
}
