package stored

// Issuer is a JWT issuer: one iss value, one algorithm and one dedicated Key, which has the same
// name and lives on Mount. Its profiles define the tokens it may issue.
type Issuer struct {
	Name    string `codec:"n"`
	UUID    string `codec:"u"` // distinguishes issuers that reuse a name
	Mount   string `codec:"m"` // UUID of its key's mount
	URL     string `codec:"i"` // the exact iss claim
	Alg     string `codec:"a"` // JOSE algorithm
	JWKSURI string `codec:"j,omitempty"`

	MaxAge int64 `codec:"x"`           // seconds a verifier may cache the JWKS
	Leeway int64 `codec:"l,omitempty"` // seconds of clock skew tolerated in verification; at most 60
	Lead   int64 `codec:"d"`           // seconds a version is published before it signs, at least twice MaxAge
	Period int64 `codec:"p,omitempty"` // seconds between automatic rotations; 0 disables them

	DeletionAllowed bool  `codec:"b,omitempty"`
	Created         int64 `codec:"c"`           // unix nanoseconds
	Deleted         int64 `codec:"y,omitempty"` // deletion time in Unix nanoseconds; 0 if not deleted

	// ByURL is set if the issuer's revocations are keyed by its URL, so that a recreated issuer
	// inherits them even under another name. Issuers created below feature level 2 key them by
	// UUID.
	ByURL bool `codec:"k,omitempty"`

	// Revision increases with every change to the issuer, its profiles or its key versions, so
	// derived data can be cached per revision.
	Revision uint64 `codec:"r"`

	// Marks are the highest settings in effect since the current version was activated. They bound
	// the lifetime of its tokens.
	Marks Marks `codec:"h"`
	// After MaxAge is lowered, verifiers may still hold a JWKS served with a max-age of
	// MaxAgeBefore seconds. Those caches expire by MaxAgeUntil, in Unix nanoseconds.
	MaxAgeBefore int64 `codec:"e,omitempty"`
	MaxAgeUntil  int64 `codec:"f,omitempty"`
}

// Marks holds the highest values reached by the settings that decide how long an issuer's tokens
// are accepted. All are in seconds.
type Marks struct {
	TTL       int64 `codec:"t,omitempty" json:"ttl,omitempty"`        // longest TTL allowed by any profile
	NotBefore int64 `codec:"n,omitempty" json:"not_before,omitempty"` // largest nbf offset allowed by any profile
	Leeway    int64 `codec:"l,omitempty" json:"leeway,omitempty"`
	MaxAge    int64 `codec:"a,omitempty" json:"max_age,omitempty"`
}

// Max returns the higher of m and o for each mark.
func (m Marks) Max(o Marks) Marks {
	return Marks{max(m.TTL, o.TTL), max(m.NotBefore, o.NotBefore), max(m.Leeway, o.Leeway), max(m.MaxAge, o.MaxAge)}
}

// RetirementLag is how many seconds a lagging node may keep signing with a version that has
// retired. A node serves from its local state until its lease from the leader runs out. The value
// is the longest such lease, plus one second for rounding.
const RetirementLag = 4

// maxSeconds caps each duration in a schedule at 34 years, so that sums cannot overflow.
const maxSeconds = 1 << 30

// Nanos sums durations given in seconds, each clamped to [0, maxSeconds], and returns nanoseconds.
func Nanos(seconds ...int64) (sum int64) {
	for _, s := range seconds {
		sum += max(0, min(s, maxSeconds)) * 1e9
	}
	return sum
}

// MaxFormerTTL is the token lifetime, in seconds, assumed when KeyVersion.FormerTTL is unknown. It
// equals the longest lifetime a profile can allow.
const MaxFormerTTL = 10 * 366 * 24 * 60 * 60

// LeadTime returns how long a version published at now stays pending, in nanoseconds. It is at
// least twice the JWKS cache lifetime, to allow for responses in flight. Caches filled before
// MaxAge was lowered are taken into account.
func (i *Issuer) LeadTime(now int64) int64 {
	lead := max(i.Lead, 2*i.MaxAge)
	if now < i.MaxAgeUntil {
		lead = max(lead, 2*i.MaxAgeBefore)
	}
	return Nanos(lead)
}

// CacheLifetime returns how long, in nanoseconds, a verifier may cache a JWKS that lacks a version
// published at time t. If MaxAge was lowered shortly before t, the earlier value applies.
func (i *Issuer) CacheLifetime(t int64) int64 {
	if t < i.MaxAgeUntil {
		return Nanos(max(i.MaxAge, i.MaxAgeBefore))
	}
	return Nanos(i.MaxAge)
}

// LowerMaxAge records how long existing JWKS caches may live. Call it before lowering MaxAge.
func (i *Issuer) LowerMaxAge(now int64) {
	before := i.MaxAge
	if now < i.MaxAgeUntil {
		before = max(before, i.MaxAgeBefore)
	}
	i.MaxAgeBefore, i.MaxAgeUntil = before, max(i.MaxAgeUntil, now+Nanos(i.MaxAge))
}

// Profile defines the claims allowed in one class of an issuer's tokens.
type Profile struct {
	Issuer     string `codec:"i"`
	Name       string `codec:"n"`
	Definition []byte `codec:"d"` // a jose.Profile as JSON
	MaxTTL     int64  `codec:"t"` // seconds, as in Definition
	MaxNBF     int64  `codec:"f"` // seconds, as in Definition
	Created    int64  `codec:"c"` // unix nanoseconds
	Updated    int64  `codec:"u"` // unix nanoseconds
}

// BaseMarks returns the marks implied by the issuer's current settings, ignoring its profiles.
func (i *Issuer) BaseMarks() Marks { return Marks{Leeway: i.Leeway, MaxAge: i.MaxAge} }

// ServedMaxAge returns the max-age in seconds for a JWKS served at now. The first argument is the
// issuer's pending version, or nil.
//
// While a version is pending, the result is capped at the whole seconds left until its activation.
// Once activation is due, the full max-age applies again. That is safe even if activation is late,
// because the JWKS contains both keys.
func (i *Issuer) ServedMaxAge(pending *KeyVersion, now int64) int64 {
	if pending == nil || now >= pending.ActiveAt {
		return i.MaxAge
	}
	return min(i.MaxAge, (pending.ActiveAt-now)/1e9)
}
