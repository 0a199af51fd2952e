package wire

// QuotaType is the type of every quota.
const QuotaType = "rate-limit"

// Values of QuotaRequest.Per, which selects how requests are grouped for counting.
const (
	QuotaPerSource = "source" // each source address (each /64 for IPv6) has its own limit, checked before authentication
	QuotaPerToken  = "token"  // each token has its own limit

	QuotaPerApplication = "application" // all tokens of an application share one limit
)

// QuotaRequest is the body of PUT sys/quotas/rate-limit/:name, which replaces the whole rate limit.
type QuotaRequest struct {
	// Path to limit, such as `transit` or `transit/sign/web*`, or empty for all requests. A path also covers
	// everything below it, and a trailing `*` matches any suffix.
	Path String `json:"path,omitzero"`
	// Number of requests per interval, greater than 0. It is also the burst size.
	Rate     Float    `json:"rate,omitzero" api:"required" widens:"up"`
	Interval Duration `json:"interval,omitzero" default:"1s" widens:"down"` // Period that the rate refers to, from 1ms to 24h.
	// How long to block a caller who exceeds the rate, at most 24h.
	BlockInterval Duration `json:"block_interval,omitzero" widens:"down"`
	// Count requests per `source` address, per `token`, or per `application`. An IPv6 source is a /64 network. Limits
	// per source apply before authentication.
	Per String `json:"per,omitzero" default:"source" enum:"source token application"`
	// Count each item of a batch as a request. By default, a batch counts once.
	CountItems Bool   `json:"count_items,omitzero" widens:"off"`
	Name       String `json:"name,omitzero" api:"compat"` // Must be empty or match the name in the path.
	Type       String `json:"type,omitzero" api:"compat"` // Must be empty or `rate-limit`.
	// Must be empty, because Signet has no limits per role.
	Role String `json:"role,omitzero" api:"compat"`
	// Has no effect, and may be true only for a limit on all requests.
	Inheritable   Bool   `json:"inheritable,omitzero" api:"compat"`
	GroupBy       String `json:"group_by,omitzero" api:"compat"`       // Must be empty, or `ip` for a limit per source.
	SecondaryRate Float  `json:"secondary_rate,omitzero" api:"compat"` // Must be 0. Write a second rate limit instead.
}

// QuotaConfig is the response data for GET sys/quotas/config. The settings cannot be changed.
type QuotaConfig struct {
	// Always false, because auditing every limited request would let a flood fill the disk.
	AuditLogging    bool     `json:"enable_rate_limit_audit_logging"`
	ResponseHeaders bool     `json:"enable_rate_limit_response_headers"` // Always false. Signet sends only `Retry-After`.
	ExemptPaths     []string `json:"rate_limit_exempt_paths"`            // Always empty.
}

// QuotaConfigRequest is the body of POST sys/quotas/config, which exists only for Vault's clients. The settings
// can't be changed.
type QuotaConfigRequest struct {
	AuditLogging    Bool       `json:"enable_rate_limit_audit_logging,omitzero" api:"compat"`    // Must be false.
	ResponseHeaders Bool       `json:"enable_rate_limit_response_headers,omitzero" api:"compat"` // Must be false.
	ExemptPaths     StringList `json:"rate_limit_exempt_paths,omitzero" api:"compat"`            // Must be empty.
}

// QuotaData is the response data for GET sys/quotas/rate-limit/:name.
type QuotaData struct {
	Type string  `json:"type"`                                // Always `rate-limit`.
	Name string  `json:"name"`                                // Name of the rate limit.
	Path string  `json:"path"`                                // Path that is limited, or empty for all requests.
	Per  string  `json:"per" enum:"source token application"` // How requests are grouped for counting.
	Rate float64 `json:"rate"`                                // Number of requests per interval.
	// Period that the rate refers to. It is a number if it is in whole seconds, and otherwise a string such as
	// `500ms`.
	Interval Duration `json:"interval"`
	// How long a caller who exceeds the rate is blocked, in the same format as `interval`.
	BlockInterval Duration `json:"block_interval"`
	Role          string   `json:"role"`                 // Always empty.
	Inheritable   bool     `json:"inheritable"`          // Whether the limit covers all requests.
	CountItems    bool     `json:"count_items,omitzero"` // Whether each item of a batch counts as a request.
}
