package issuerstate

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Issuer is a JWT issuer, with one iss value and its own signing key. The key has
// the same name as the issuer. The issuer's profiles define the tokens it may issue.
type Issuer struct {
	Name    string `codec:"n"`
	UUID    string `codec:"u"` // unique ID, which differs even if an issuer is recreated under the same name
	Mount   string `codec:"m"` // UUID of the mount that holds the issuer's key
	URL     string `codec:"i"` // the exact iss claim
	Alg     string `codec:"a"` // JOSE algorithm of the first version; see AlgOf
	JWKSURI string `codec:"j,omitempty"`

	AuthorizationEndpoint string `codec:"z,omitempty"` // URL of the issuer's own login page, for the metadata
	EndSessionEndpoint    string `codec:"s,omitempty"` // URL of its logout page; field added in feature level 11

	// Outbound is set if the issuer signs for a partner who has its key on record. Its URL is any text, or
	// empty, and need not be unique. It publishes and verifies nothing.
	Outbound bool `codec:"o,omitempty"` // field added in feature level 10

	MaxAge int64 `codec:"x"`           // seconds a verifier may cache the JWKS
	Leeway int64 `codec:"l,omitempty"` // seconds of clock skew tolerated in verification; at most 60
	Lead   int64 `codec:"d"`           // lead time: seconds from publishing a key version to signing with it; at least twice MaxAge
	Period int64 `codec:"p,omitempty"` // seconds between automatic rotations; 0 disables them

	DeletionAllowed bool  `codec:"b,omitempty"`
	Created         int64 `codec:"c"`           // creation time in Unix nanoseconds
	Deleted         int64 `codec:"y,omitempty"` // deletion time in Unix nanoseconds; 0 if not deleted

	// ByURL is true if the issuer's revocations are stored under its URL, so that a later issuer
	// with the same URL inherits them. It is false for outbound issuers, and for those created below
	// feature level 2, whose revocations are stored under their UUID.
	ByURL bool `codec:"k,omitempty"`

	// Revision increases with every change to the issuer, its profiles or its key versions, so
	// derived data can be cached per revision.
	Revision uint64 `codec:"r"`

	// Marks holds the highest lifetime settings since the current key version was activated. They
	// determine how long tokens signed by that version can stay valid.
	Marks keystate.Marks `codec:"h"`
	// MaxAgeBefore is the value that MaxAge had before it was lowered. JWKS responses cached under
	// that value expire by MaxAgeUntil, in Unix nanoseconds.
	MaxAgeBefore int64 `codec:"e,omitempty"`
	MaxAgeUntil  int64 `codec:"f,omitempty"`
}

// AlgOf returns the JOSE algorithm of a version of the issuer's key.
func (i *Issuer) AlgOf(v *keystate.KeyVersion) string { return cmp.Or(v.Alg, i.Alg) }

// IssOf returns the iss of the tokens that a version signs. It may be empty for an outbound issuer.
func (i *Issuer) IssOf(v *keystate.KeyVersion) string { return cmp.Or(v.Iss, i.URL) }

// RetirementLag is how many seconds a lagging node may keep signing with a retired key version.
// Such a node stops serving when its lease from the leader expires, so the value is the maximum
// lease duration plus one second for rounding.
const RetirementLag = 4

// MaxFormerTTL is the token lifetime, in seconds, assumed when KeyVersion.FormerTTL is unknown. It
// equals the longest lifetime a profile can allow.
const MaxFormerTTL = 10 * 366 * 24 * 60 * 60

// LeadTime returns how long a newly published key version must wait before it signs, in
// nanoseconds. The wait is at least twice the JWKS cache lifetime, to allow for responses in
// flight. If MaxAge was lowered recently, the earlier, longer lifetime applies.
func (i *Issuer) LeadTime(now int64) int64 {
	lead := max(i.Lead, 2*i.MaxAge)
	if now < i.MaxAgeUntil {
		lead = max(lead, 2*i.MaxAgeBefore)
	}
	return stored.Nanos(lead)
}

// CacheLifetime returns how long, in nanoseconds, verifiers may take to see a key version published
// at time t. This is normally MaxAge. If MaxAge was lowered shortly before t, its previous, higher
// value applies.
func (i *Issuer) CacheLifetime(t int64) int64 {
	if t < i.MaxAgeUntil {
		return stored.Nanos(max(i.MaxAge, i.MaxAgeBefore))
	}
	return stored.Nanos(i.MaxAge)
}

// LowerMaxAge records how long verifiers may keep the JWKS responses they have already cached. Call
// it just before lowering MaxAge; it does not change that field itself.
func (i *Issuer) LowerMaxAge(now int64) {
	before := i.MaxAge
	if now < i.MaxAgeUntil {
		before = max(before, i.MaxAgeBefore)
	}
	i.MaxAgeBefore, i.MaxAgeUntil = before, max(i.MaxAgeUntil, now+stored.Nanos(i.MaxAge))
}

// Profile defines the claims allowed in one class of an issuer's tokens.
type Profile struct {
	Issuer     string `codec:"i"`
	Name       string `codec:"n"`
	Definition []byte `codec:"d"` // a profile.Profile as JSON
	MaxTTL     int64  `codec:"t"` // longest token lifetime in seconds, copied from Definition
	MaxNBF     int64  `codec:"f"` // largest nbf offset in seconds, copied from Definition
	Created    int64  `codec:"c"` // creation time in Unix nanoseconds
	Updated    int64  `codec:"u"` // time of the last change in Unix nanoseconds

	// OpenID is set if the profile's logins get ID tokens. A profile that was written below feature level 10
	// lacks it although it may have the scope openid, and so behaves as it did.
	OpenID bool `codec:"o,omitempty"`
}

// BaseMarks returns Marks with the issuer's current Leeway and MaxAge. The fields that depend on
// profiles are zero.
func (i *Issuer) BaseMarks() keystate.Marks {
	return keystate.Marks{Leeway: i.Leeway, MaxAge: i.MaxAge}
}

// ServedMaxAge returns the Cache-Control max-age, in seconds, for a JWKS served at time now.
// pending is the issuer's pending key version, or nil.
//
// Before a pending version's activation time, the result is capped so that caches expire by then.
// After that time the full MaxAge applies, even if activation is late. This is safe because the
// JWKS already contains both the old and the new version.
func (i *Issuer) ServedMaxAge(pending *keystate.KeyVersion, now int64) int64 {
	if pending == nil || now >= pending.ActiveAt {
		return i.MaxAge
	}
	return min(i.MaxAge, (pending.ActiveAt-now)/1e9)
}

// Lifetime returns how long, in nanoseconds, verifiers may still accept the tokens signed so far by key version v. It
// includes the largest nbf offset, because a token's TTL counts from its nbf. level is the cluster's feature level.
func (i *Issuer) Lifetime(level uint64, v *keystate.KeyVersion) int64 {
	ttl := i.Marks.TTL
	if v.MayHaveSignedElsewhere() && level >= feature.FormerTTL { // v may have signed longer-lived tokens before it was imported
		former := v.FormerTTL
		if former == 0 {
			former = MaxFormerTTL
		}
		ttl = max(ttl, former)
	}
	return stored.Nanos(RetirementLag, ttl, i.Marks.NotBefore, i.Marks.Leeway, i.Marks.MaxAge)
}

// RevocationOwner returns the name under which i's revocations are stored; see ByURL.
func (i *Issuer) RevocationOwner() string {
	if i.ByURL {
		return i.URL
	}
	return i.UUID
}
