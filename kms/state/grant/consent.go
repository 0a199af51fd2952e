package grant

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Terms are the scope and the rights of a grant.
type Terms struct {
	Ref
	Scope  string `codec:"o,omitempty"`
	Rights []byte `codec:"r,omitempty"`
}

// Validate returns a *stateerr.Corruption if the terms cannot be stored.
func (t *Terms) Validate() error {
	if !t.valid() || len(t.Scope) > MaxScope || len(t.Rights) > MaxRights {
		return stateerr.Corruptf("a grant lacks a subject or a client, or is too large")
	}
	return nil
}

// Replace sets the scope and the rights of an existing grant. Errors: ErrClientMissing,
// ErrGrantMissing, ErrStale.
func (i *Issuer) Replace(t *Terms) error {
	path, g, err := i.find(&t.Ref)
	if err != nil {
		return err
	}
	if g == nil {
		return stateerr.ErrGrantMissing
	}
	g.Scope, g.Rights = t.Scope, t.Rights
	i.save(path, g, i.now())
	return nil
}

// Consent is one login of a user at a client.
type Consent struct {
	Terms
	Family  []byte `codec:"f"`           // hash of the new family's ID
	Code    bool   `codec:"k,omitempty"` // the family begins with an authorization code
	Refresh bool   `codec:"t,omitempty"` // the client gets refresh tokens
	SID     string `codec:"d,omitempty"` // needs feature level 10
}

// Validate returns a *stateerr.Corruption if the consent cannot be stored.
func (c *Consent) Validate() error {
	if len(c.Family) != len(FamilyHash{}) {
		return stateerr.Corruptf("a refresh token family's hash has the wrong length (%d bytes)", len(c.Family))
	}
	if len(c.SID) > MaxSID {
		return stateerr.Corruptf("a login's sid is too long (%d bytes)", len(c.SID))
	}
	return c.Terms.Validate()
}

// generation returns the generation with which the family begins.
func (c *Consent) generation() uint32 {
	if c.Code {
		return 0
	}
	return 1
}

// Consent adds the scope to the user's grant, replaces its rights and begins a family. Errors:
// ErrClientMissing, ErrGrantTooLarge, ErrStale.
func (i *Issuer) Consent(c *Consent) (*Result, error) {
	path, g, err := i.find(&c.Ref)
	if err == nil {
		err = i.checkNotRevoked(&c.Ref)
	}
	if err != nil {
		return nil, err
	}
	now := i.now()
	if g == nil {
		g = &Grant{Subject: c.Subject, Client: c.Client, Created: now}
	}
	if g.Scope = addScopes(g.Scope, c.Scope); len(g.Scope) > MaxScope {
		return nil, stateerr.ErrGrantTooLarge
	}
	f := Family{Hash: FamilyHash(c.Family), Generation: c.generation(), Begun: now, Turned: now, Until: now + CodeLifetime, SID: c.SID}
	if !c.Code && c.Refresh {
		f.Until = now + FamilyLifetime
	}
	former := g.RightsInUse(c.Refresh)
	g.Rights, g.Used = c.Rights, now
	g.Families = append(g.Families[max(0, len(g.Families)+1-MaxFamilies):], f)
	i.save(path, g, now)
	result := i.result(Next, g, &f, f.Generation)
	result.Former = former
	return result, nil
}

// RightsInUse returns the rights as a JSON object, if a login can still get a token with them, and
// otherwise nil. refresh is whether the client gets refresh tokens. g may be nil.
func (g *Grant) RightsInUse(refresh bool) []byte {
	switch {
	case g == nil || !slices.ContainsFunc(g.Families, func(f Family) bool { return refresh || f.Generation == 0 }):
		return nil
	case len(g.Rights) == 0:
		return []byte("{}")
	}
	return g.Rights
}

// ConsentAgain returns the result for a Consent whose proposal was sent twice.
func (i *Issuer) ConsentAgain(c *Consent) *Result {
	return i.resultAgain(&c.Ref, FamilyHash(c.Family), c.generation())
}

// addScopes returns the scopes of list, followed by those of more that it lacks.
func addScopes(list, more string) string {
	all := strings.Fields(list)
	for scope := range strings.FieldsSeq(more) {
		if !slices.Contains(all, scope) {
			all = append(all, scope)
		}
	}
	return strings.Join(all, " ")
}
