package stored

// Policy is the source text of an access policy. The proposing node has checked that it parses.
type Policy struct {
	Name    string `codec:"n"`
	Text    string `codec:"t"`
	Updated int64  `codec:"u"` // unix nanoseconds

	Index uint64 `codec:"i,omitempty"` // log index of the last write; 0 below feature level 2
}

// TokenRole sets defaults and limits for the tokens created with it.
type TokenRole struct {
	Name            string   `codec:"n"`
	Allowed         []string `codec:"a,omitempty"` // allowed policies; if this and AllowedGlobs are empty, the caller's are allowed
	Disallowed      []string `codec:"d,omitempty"` // forbidden policies
	AllowedGlobs    []string `codec:"g,omitempty"` // policy patterns; '*' matches any text
	DisallowedGlobs []string `codec:"h,omitempty"` // policy patterns; '*' matches any text
	Orphan          bool     `codec:"o,omitempty"`
	NotRenewable    bool     `codec:"b,omitempty"`
	NoDefault       bool     `codec:"f,omitempty"` // omit the "default" policy
	PathSuffix      string   `codec:"p,omitempty"` // appended to Token.Path
	TTL             int64    `codec:"t,omitempty"` // seconds; 0 means the system default
	MaxTTL          int64    `codec:"l,omitempty"` // seconds; 0 means the system limit
	ExplicitMax     int64    `codec:"x,omitempty"` // seconds; 0 means no limit
	Period          int64    `codec:"q,omitempty"` // seconds; 0 if not periodic
	Uses            int64    `codec:"u,omitempty"` // 0 means unlimited
	BoundCIDRs      []string `codec:"s,omitempty"`
	TokenType       string   `codec:"y,omitempty"` // only echoed on reads; there is one token type
}

// Quota is a rate limit. Several quotas with different intervals may apply to one path.
type Quota struct {
	Name     string  `codec:"n"`
	Path     string  `codec:"p,omitempty"` // a policy path, or a prefix ending in '*'; empty matches all
	Per      string  `codec:"k"`           // one of the QuotaPer constants
	Rate     float64 `codec:"r"`           // requests per Interval
	Interval int64   `codec:"i"`           // nanoseconds
	Block    int64   `codec:"b,omitempty"` // nanoseconds a client is blocked after exceeding the rate; may be 0
}

// Values of Quota.Per.
const (
	QuotaPerSource = "source" // per address (IPv6: per /64), before authentication
	QuotaPerToken  = "token"  // per token, after authentication

	QuotaPerApplication = "application" // shared by an application's tokens; other tokens are exempt
)
