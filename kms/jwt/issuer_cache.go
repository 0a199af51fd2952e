package jwt

import (
	"slices"
	"sync"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issued"
	"github.com/signet-kms/signet/kms/state/stored"
)

// issuerView is one revision of an issuer with all that requests look up in it,
// found once. It is immutable but for what it makes when it is first asked.
type issuerView struct {
	*stored.Issuer
	key      *stored.Key
	signer   *stored.KeyVersion            // the version that signs; nil while none is active
	versions []*stored.KeyVersion          // those on record, in order
	byKID    map[string]*stored.KeyVersion // kid → version, those that are given up too
	imported []*stored.KeyVersion          // those whose keys were made elsewhere, the latest first
	pending  *stored.KeyVersion            // the version that is published and waits; nil: none
	profiles map[string]*profileView       // name → profile
	issued   issued.Key                    // of what is remembered about its tokens

	documents  func() *documents            // made at the first call
	decrypting func() ([]decrypting, error) // made at the first call
	kids       *sync.Map                    // name of a transit key → *kidIndex
}

// profileView is a profile as its issuer's revision has it.
type profileView struct {
	*stored.Profile
	rules func() (*jose.Rules, error) // compiled at the first call
	ready func() (*minting, error)    // made at the first call
}

// issuerCache holds the views of issuers that were asked for. A view belongs to
// one record of its issuer, which is replaced with each revision: what is found
// under another record is not used. So views of states may share a cache, and
// nothing in it has to be invalidated.
type issuerCache struct {
	byName sync.Map // name → *issuerView
}

// carryIssuers gives a new view the cached issuers that are unchanged.
func carryIssuers(prev, next *replica.View) {
	switch {
	case prev == nil:
		next.IssuerCache = &issuerCache{}
	case prev.SameIssuers(next.State):
		next.IssuerCache = prev.IssuerCache
	default:
		next.IssuerCache = prev.IssuerCache.(*issuerCache).carried(next.State)
	}
}

// carried is the cache for the state that follows one with other issuers. What
// did not change is kept, and what is gone is forgotten.
func (c *issuerCache) carried(st *state.State) *issuerCache {
	next := &issuerCache{}
	if c == nil {
		return next
	}
	c.byName.Range(func(name, found any) bool {
		if found.(*issuerView).Issuer == st.Issuer(name.(string)) {
			next.byName.Store(name, found)
		}
		return true
	})
	return next
}

// findIssuer finds an issuer that is in use. Errors: errs.IssuerNotFound, errs.KeyDeleted.
func findIssuer(v *replica.View, name string) (*issuerView, error) {
	i := v.Issuer(name)
	switch {
	case i == nil:
		return nil, errs.Errorf(errs.IssuerNotFound, "there is no issuer %s", gate.Scrub(name))
	case i.Deleted != 0:
		return nil, deletedIssuer(v, i)
	}
	return viewOf(v, i), nil
}

// viewOf is the view of i, which is a record of v and may be deleted.
func viewOf(v *replica.View, i *stored.Issuer) *issuerView {
	cache, ok := v.IssuerCache.(*issuerCache)
	if !ok {
		return newIssuerView(v.State, i)
	}
	if found, ok := cache.byName.Load(i.Name); ok && found.(*issuerView).Issuer == i {
		return found.(*issuerView)
	}
	made := newIssuerView(v.State, i)
	cache.byName.Store(i.Name, made)
	return made
}

func newIssuerView(st *state.State, i *stored.Issuer) *issuerView {
	out := &issuerView{Issuer: i, byKID: map[string]*stored.KeyVersion{}, profiles: map[string]*profileView{}, issued: st.IssuedKey(i), kids: &sync.Map{}}
	if out.key = st.Key(i.Mount, i.Name); out.key != nil {
		st.EachVersion(out.key, func(v *stored.KeyVersion) {
			out.versions, out.byKID[v.KID] = append(out.versions, v), v
			if v.State == stored.Pending {
				out.pending = v
			}
			if v.Imported {
				out.imported = append(out.imported, v)
			}
		})
		slices.Reverse(out.imported)
		if v := st.Version(i.Mount, i.Name, out.key.SignerNumber()); v != nil && v.State.Produces() {
			out.signer = v
		}
	}
	st.Profiles(i.Name, func(p *stored.Profile) {
		view := &profileView{Profile: p, rules: sync.OnceValues(func() (*jose.Rules, error) { return compileProfile(p.Definition) })}
		view.ready = sync.OnceValues(func() (*minting, error) { return newMinting(out, view) })
		out.profiles[p.Name] = view
	})
	out.decrypting = sync.OnceValues(func() ([]decrypting, error) { return newDecrypting(out) })
	out.documents = sync.OnceValue(func() *documents { return newDocuments(out) })
	return out
}

// longestLife is for how many seconds from now a token can live that was issued until
// now. The tokens of a former signer may have any exp.
func (i *issuerView) longestLife() int64 {
	for _, v := range i.versions {
		if v.Imported && v.State != stored.Compromised && v.State != stored.Destroyed {
			return state.MaxCutOff
		}
	}
	return i.Marks.TTL + i.Marks.NotBefore
}

// profile finds a profile of the issuer. Error: errs.ProfileNotFound.
func (i *issuerView) profile(name string) (*profileView, error) {
	if p := i.profiles[name]; p != nil {
		return p, nil
	}
	return nil, errs.Errorf(errs.ProfileNotFound, "the issuer %s has no profile %s", i.Name, gate.Scrub(name))
}
