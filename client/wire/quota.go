package wire

// QuotaType is the type of every quota.
const QuotaType = "rate-limit"

// Values of QuotaRequest.Per, which selects how requests are grouped for counting.
const (
	QuotaPerSource = "source" // each source address (each /64 for IPv6) has its own limit, checked before authentication
	QuotaPerToken  = "token"  // each token has its own limit

	QuotaPerApplication = "application" // all tokens of an application share one limit
)

// QuotaRequest is the body of PUT sys/quotas/rate-limit/:name, which replaces the whole quota. Rate
// is required. The fields after CountItems exist for Vault compatibility. Values that Signet cannot honour
// are rejected, because ignoring them would enforce a different limit than the caller intended.
type QuotaRequest struct {
	Path          String   `json:"path,omitzero"`           // mount or path to limit, including everything below it. "" covers all requests, and a trailing "*" matches any suffix
	Rate          Float    `json:"rate,omitzero"`           // requests per interval
	Interval      Duration `json:"interval,omitzero"`       // period that the rate refers to; default 1 s
	BlockInterval Duration `json:"block_interval,omitzero"` // how long a caller is blocked after exceeding the rate; default 0
	Per           String   `json:"per,omitzero"`            // how requests are grouped for counting: "source" (default), "token" or "application"
	CountItems    Bool     `json:"count_items,omitzero"`    // each item of a batch counts as a request; by default a batch counts once

	Name          String `json:"name,omitzero"`
	Type          String `json:"type,omitzero"`
	Role          String `json:"role,omitzero"`
	Inheritable   Bool   `json:"inheritable,omitzero"`
	GroupBy       String `json:"group_by,omitzero"`
	SecondaryRate Float  `json:"secondary_rate,omitzero"`
}

// QuotaConfig is the response data for GET sys/quotas/config. The settings cannot be changed.
type QuotaConfig struct {
	AuditLogging    bool     `json:"enable_rate_limit_audit_logging"`    // always false: auditing every rejection would let a flood fill the disk
	ResponseHeaders bool     `json:"enable_rate_limit_response_headers"` // always false: only Retry-After is sent
	ExemptPaths     []string `json:"rate_limit_exempt_paths"`            // always empty
}

// QuotaConfigRequest is the body of POST sys/quotas/config. A value that differs from the fixed
// setting in [QuotaConfig] is rejected with a 400.
type QuotaConfigRequest struct {
	AuditLogging    Bool       `json:"enable_rate_limit_audit_logging,omitzero"`
	ResponseHeaders Bool       `json:"enable_rate_limit_response_headers,omitzero"`
	ExemptPaths     StringList `json:"rate_limit_exempt_paths,omitzero"`
}

// QuotaData is the response data for GET sys/quotas/rate-limit/:name. LIST returns [Keys].
type QuotaData struct {
	Type          string   `json:"type"` // always "rate-limit"
	Name          string   `json:"name"`
	Path          string   `json:"path"`
	Per           string   `json:"per"`
	Rate          float64  `json:"rate"`
	Interval      Duration `json:"interval"`             // period that the rate refers to: a number if it is whole seconds, otherwise a duration string
	BlockInterval Duration `json:"block_interval"`       // how long a caller is blocked after exceeding the rate, in the same format as interval
	Role          string   `json:"role"`                 // always ""; present for compatibility with Vault
	Inheritable   bool     `json:"inheritable"`          // true for a global quota
	CountItems    bool     `json:"count_items,omitzero"` // each item of a batch counts as a request
}
