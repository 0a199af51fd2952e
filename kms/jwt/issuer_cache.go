package jwt

import (
	"slices"
	"sync"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// IssuerView is a stored issuer with precomputed lookups. Each change to the issuer produces a new
// view. A view is immutable except for its lazily built fields.
type IssuerView struct {
	*issuerstate.Issuer
	key      *keystate.Key
	signer   *keystate.KeyVersion            // key version that signs new tokens; nil if none is active
	versions []*keystate.KeyVersion          // all stored key versions, oldest first
	byKID    map[string]*keystate.KeyVersion // kid → version, including compromised ones
	imported []*keystate.KeyVersion          // versions that may have signed outside Signet, newest first
	pending  *keystate.KeyVersion            // key version that is published but does not sign yet, or nil
	profiles map[string]*profileView         // name → profile
	issued   revocation.Key                  // key for deriving the IDs under which revoked and used tokens are stored
	dev      bool                            // whether the issuer belongs to a development node

	foreign    *foreignView     // set for a foreign issuer, which has no key and no profiles
	alsoIssued []revocation.Key // further keys like issued, under which another issuer with the same iss may have revoked these tokens

	openIDClients map[string]bool // names of the clients that get ID tokens

	documents      func() *documents                     // returns the JWKS and the other public documents, built on first use
	decryptionKeys func() ([]decryptionKey, error)       // lazily lists the transit keys that can decrypt this issuer's tokens
	opaqueKey      func() (*credential.OpaqueKey, error) // returns the key of opaque tokens, derived on first use
	kids           *sync.Map                             // transit key name → *kidIndex, which finds that key's versions by kid
}

// profileView is a stored profile with its cached, compiled forms. It belongs to one IssuerView.
type profileView struct {
	*issuerstate.Profile
	rules    func() (*profile.Rules, error)   // returns the claim rules, compiled on first use
	compiled func() (*compiledProfile, error) // returns the data needed for signing, built on first use
}

// issuerCache caches an IssuerView for each issuer. An entry is used only for the exact
// *issuerstate.Issuer it was built from, and every change to an issuer creates a new pointer. Older and
// newer states can therefore share the cache safely.
type issuerCache struct {
	byName sync.Map // name → *IssuerView
}

// carryIssuers sets next.IssuerCache when the replicated state changes. Unchanged issuers keep
// their cache entries from prev.
func carryIssuers(prev, next *replica.View) {
	switch {
	case prev == nil || prev.Membership.Level != next.Membership.Level: // the metadata depends on the feature level
		next.IssuerCache = &issuerCache{}
	case prev.SameIssuers(&next.IssuerTable):
		next.IssuerCache = prev.IssuerCache
	default:
		next.IssuerCache = prev.IssuerCache.(*issuerCache).carryOver(next.State)
	}
}

// carryOver returns a new cache for st, without the issuers that were changed or removed.
func (c *issuerCache) carryOver(st *state.State) *issuerCache {
	next := &issuerCache{}
	if c == nil {
		return next
	}
	c.byName.Range(func(name, found any) bool {
		if found.(*IssuerView).Issuer == st.Issuer(name.(string)) {
			next.byName.Store(name, found)
		}
		return true
	})
	return next
}

// FindIssuer returns the view of an ordinary issuer that exists and is not deleted. Refusing outbound issuers
// here keeps them from every operation that does not ask for them. Errors: errs.IssuerNotFound,
// errs.KeyDeleted, errs.BadRequest.
func FindIssuer(v *replica.View, name string) (*IssuerView, error) {
	i, err := findAnyIssuer(v, name)
	if err == nil && i.Outbound {
		return nil, errs.OutboundIssuer(errs.BadRequest, name)
	}
	return i, err
}

// findAnyIssuer is FindIssuer for the operations that outbound issuers have too. Errors: errs.IssuerNotFound,
// errs.KeyDeleted.
func findAnyIssuer(v *replica.View, name string) (*IssuerView, error) {
	i := v.Issuer(name)
	switch {
	case i == nil:
		return nil, missingIssuer(v, name)
	case i.Deleted != 0:
		return nil, deletedIssuer(v, i)
	}
	return viewOf(v, i), nil
}

// missingIssuer returns errs.IssuerNotFound, with the remedy if the issuer was lost.
func missingIssuer(v *replica.View, name string) error {
	if v.Foreign(name) != nil {
		return onlyForeign(errs.IssuerNotFound, name)
	}
	if wasLost(v, name) {
		return errs.Errorf(errs.IssuerNotFound, "there is no issuer %s because it was lost in disaster recovery; "+
			"to get it back, restore a later backup before you reuse its name or URL", name)
	}
	return errs.Errorf(errs.IssuerNotFound, "there is no issuer %s", gate.Scrub(name))
}

// wasLost reports whether a disaster recovery lost an issuer of this name, which a backup can still bring back.
func wasLost(v *replica.View, name string) bool {
	m := v.Mount(mounts.IssuerMount)
	if m == nil {
		return false
	}
	lost := v.LostKey(m.UUID, name)
	return lost != nil && lost.Key.Issuer != ""
}

// viewOf returns the IssuerView for i, which must come from the state in v. It also accepts a
// deleted issuer.
func viewOf(v *replica.View, i *issuerstate.Issuer) *IssuerView {
	cache, ok := v.IssuerCache.(*issuerCache)
	if !ok {
		return newIssuerView(v.State, i)
	}
	if found, ok := cache.byName.Load(i.Name); ok && found.(*IssuerView).Issuer == i {
		return found.(*IssuerView)
	}
	made := newIssuerView(v.State, i)
	cache.byName.Store(i.Name, made)
	return made
}

func newIssuerView(st *state.State, i *issuerstate.Issuer) *IssuerView {
	out := &IssuerView{Issuer: i, byKID: map[string]*keystate.KeyVersion{}, profiles: map[string]*profileView{}, issued: st.IssuedKey(i), kids: &sync.Map{}}
	out.dev = st.Cluster.Dev
	if out.key = st.Key(i.Mount, i.Name); out.key != nil {
		st.EachVersion(out.key, func(v *keystate.KeyVersion) {
			out.versions, out.byKID[v.TokenKID()] = append(out.versions, v), v
			if v.State == keystate.Pending {
				out.pending = v
			}
			if v.MayHaveSignedElsewhere() {
				out.imported = append(out.imported, v)
			}
		})
		slices.Reverse(out.imported)
		if v := st.Version(i.Mount, i.Name, out.key.SignerNumber()); v != nil && v.State.Produces() {
			out.signer = v
		}
	}
	st.Profiles(i.Name, func(p *issuerstate.Profile) {
		view := &profileView{Profile: p, rules: sync.OnceValues(func() (*profile.Rules, error) { return compileProfile(p.Definition) })}
		view.compiled = sync.OnceValues(func() (*compiledProfile, error) { return newCompiledProfile(out, view) })
		out.profiles[p.Name] = view
	})
	if len(out.imported) != 0 && !i.Outbound { // the former signer may have been a foreign issuer here
		out.alsoIssued = foreignRevocationKeys(st, i.URL)
	}
	tokenKey := st.Cluster.TokenKey
	out.opaqueKey = sync.OnceValues(func() (*credential.OpaqueKey, error) { return credential.NewOpaqueKey(tokenKey, i.UUID) })
	out.decryptionKeys = sync.OnceValues(func() ([]decryptionKey, error) { return listDecryptionKeys(out, nil) })
	out.openIDClients = out.listOpenIDClients(st)
	offered := offerOf(st, i.Name)
	out.documents = sync.OnceValue(func() *documents { return newDocuments(out, offered) })
	return out
}

// algOf returns the algorithm of a version.
func (i *IssuerView) algOf(v *keystate.KeyVersion) jose.Alg { return jose.Alg(i.AlgOf(v)) }

// current returns the version that signs, or would if it were usable. If a rebuild has lost that one, it returns the
// newest that it has not, or else a stand-in for the first.
func (i *IssuerView) current() *keystate.KeyVersion {
	var newest *keystate.KeyVersion
	for _, v := range i.versions {
		switch {
		case v.IsPlaceholder():
		case v.Number == i.key.SignerNumber():
			return v
		case v.Activated != 0:
			newest = v
		}
	}
	if newest == nil {
		return &keystate.KeyVersion{Type: i.key.Type}
	}
	return newest
}

// CurrentAlg returns the algorithm of the version that signs, or would if it were not suspended.
func (i *IssuerView) CurrentAlg() jose.Alg {
	if i.key == nil {
		return jose.Alg(i.Alg)
	}
	return i.algOf(i.current())
}

// version returns the version with the given number. Error: errs.BadRequest.
func (i *IssuerView) version(number int64) (*keystate.KeyVersion, error) {
	for _, v := range i.versions {
		if int64(v.Number) == number {
			return v, nil
		}
	}
	return nil, errs.Errorf(errs.BadRequest, "the issuer %s has no version %d", i.Name, number)
}

// maxTokenLifetime returns how many more seconds an existing token can remain valid. With an
// imported key this is effectively unlimited, since the system that held the key before may have
// set any exp.
func (i *IssuerView) maxTokenLifetime() int64 {
	for _, v := range i.versions {
		if v.MayHaveSignedElsewhere() && v.State != keystate.Compromised && v.State != keystate.Destroyed {
			return issuerstate.MaxCutOff
		}
	}
	return i.Marks.TTL + i.Marks.NotBefore
}

// profile returns the named profile, or errs.ProfileNotFound.
func (i *IssuerView) profile(name string) (*profileView, error) {
	if p := i.profiles[name]; p != nil {
		return p, nil
	}
	return nil, errs.Errorf(errs.ProfileNotFound, "the issuer %s has no profile %s", i.Name, gate.Scrub(name))
}

// HasProfile reports whether the issuer has the named profile.
func (i *IssuerView) HasProfile(name string) bool { return i.profiles[name] != nil }

// Rules returns the compiled rules of the named profile, or errs.ProfileNotFound.
func (i *IssuerView) Rules(name string) (*profile.Rules, error) {
	p, err := i.profile(name)
	if err != nil {
		return nil, err
	}
	return p.rules()
}
