package authstate

// Policy is the source text of an access policy. The proposing node has checked that it parses.
type Policy struct {
	Name    string `codec:"n"`
	Text    string `codec:"t"`
	Updated int64  `codec:"u"` // time of the last write, in Unix nanoseconds

	Index uint64 `codec:"i,omitempty"` // raft index of the latest write; 0 if written below feature level 2
}

// TokenRole sets defaults and limits for the tokens created with it.
type TokenRole struct {
	Name            string   `codec:"n"`
	Allowed         []string `codec:"a,omitempty"` // allowed policies; if this and AllowedGlobs are empty, the caller's policies are allowed
	Disallowed      []string `codec:"d,omitempty"` // forbidden policies
	AllowedGlobs    []string `codec:"g,omitempty"` // patterns of allowed policies; '*' matches any text
	DisallowedGlobs []string `codec:"h,omitempty"` // patterns of forbidden policies; '*' matches any text
	Orphan          bool     `codec:"o,omitempty"`
	NotRenewable    bool     `codec:"b,omitempty"`
	NoDefault       bool     `codec:"f,omitempty"` // if true, tokens do not get the "default" policy
	PathSuffix      string   `codec:"p,omitempty"` // suffix appended to each token's Path
	TTL             int64    `codec:"t,omitempty"` // token TTL in seconds; 0 means the system default
	MaxTTL          int64    `codec:"l,omitempty"` // maximum token TTL in seconds; 0 means the system limit
	ExplicitMax     int64    `codec:"x,omitempty"` // tokens' explicit_max_ttl in seconds; 0 means no limit
	Period          int64    `codec:"q,omitempty"` // renewal period in seconds; 0 if tokens are not periodic
	Uses            int64    `codec:"u,omitempty"` // number of uses per token; 0 means unlimited
	BoundCIDRs      []string `codec:"s,omitempty"`
	TokenType       string   `codec:"y,omitempty"` // "", or one of the constants such as BatchType

	AliasMetadata map[string]string `codec:"M,omitempty"` // has no effect, but Terraform reads it back
}

// Quota is a rate limit. Several quotas with different intervals may apply to one path.
type Quota struct {
	Name     string  `codec:"n"`
	Path     string  `codec:"p,omitempty"` // request path to limit, or a prefix ending in '*'; empty matches all
	Per      string  `codec:"k"`           // one of the QuotaPer constants
	Rate     float64 `codec:"r"`           // requests per Interval
	Interval int64   `codec:"i"`           // period that Rate refers to, in nanoseconds
	Block    int64   `codec:"b,omitempty"` // how long a client that exceeds Rate is blocked, in nanoseconds
	Items    bool    `codec:"c,omitempty"` // each item of a batch counts as a request
}

// Values of Quota.Per.
const (
	QuotaPerSource = "source" // limit each source address (IPv6: each /64), before authentication
	QuotaPerToken  = "token"  // limit each token, after authentication

	QuotaPerApplication = "application" // limit each application; tokens without one are exempt
)
