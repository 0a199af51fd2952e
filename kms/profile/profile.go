package profile

import (
	"errors"
	"fmt"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/rawjson"
)

// Profile defaults and limits. Times are in seconds.
const (
	DefaultType     = "at+jwt" // "typ" header of an RFC 9068 access token
	DefaultTTL      = 15 * 60
	DefaultMaxTTL   = 60 * 60
	MaxTTL          = 10 * 366 * 24 * 60 * 60 // about ten years; limited because a signing key must stay published until its last token expires
	MaxNBF          = 366 * 24 * 60 * 60
	DefaultMaxToken = 8 << 10 // token size in bytes; matches common HTTP header limits
	LargestMaxToken = 64 << 10
	MaxOwnClaims    = 128  // maximum number of claims that a caller may send in one request
	maxProfileList  = 1024 // maximum number of elements in each list of a profile
)

// Profile defines the allowed contents of one kind of token. The zero Profile issues 15-minute RFC
// 9068 access tokens for any audience, with no scopes and any unreserved claims.
//
// Its JSON encoding is canonical: a round trip gives the same bytes. Durations are in seconds.
// It is stored, so a new member needs omitzero and a feature level: see [MemberLevels].
type Profile struct {
	// Typ is the header's typ, a media type without "application/" or parameters. The default is
	// DefaultType, or OutboundType for an outbound issuer.
	Typ string `json:"typ"`
	// TTL is the default token lifetime; 0 selects DefaultTTL. MaxTTL is the longest lifetime that
	// a request may ask for; 0 selects DefaultMaxTTL.
	TTL    int64 `json:"ttl"`
	MaxTTL int64 `json:"max_ttl"`
	// Audience lists the allowed audiences. An empty list allows any audience, although a request
	// for an access token (at+jwt) must still name one.
	Audience []string `json:"audience"`
	// Subject is an RE2 expression that sub must match. It is not implicitly anchored. Empty allows
	// any subject.
	Subject string `json:"subject"`
	// Scopes lists the scopes a request may ask for.
	Scopes []string   `json:"scopes"`
	Claims ClaimRules `json:"claims"`
	// MaxNBF is how many seconds in the future a token's nbf may be.
	MaxNBF int64 `json:"max_nbf"`
	// MaxTokenBytes limits the length of the compact token. The default is DefaultMaxToken.
	MaxTokenBytes int64 `json:"max_token_bytes"`
	// Encrypt, if set, wraps each signed token in a JWE.
	Encrypt *Encrypt `json:"encrypt"`
	// AuditClaims names the claims that the audit log records in plaintext instead of as keyed
	// hashes.
	AuditClaims []string `json:"audit_claims"`
	// Format is Opaque for tokens that only Signet can read. The default, "jwt", is stored as absent.
	Format string `json:"format,omitzero"`

	// The remaining members are only for outbound issuers; see [Profile.ForIssuer].

	// Omit lists what tokens lack, of the claims client_id, nbf, jti and iat, and the header's kid and typ.
	Omit []string `json:"omit,omitzero"`
	// Backdate is how many seconds iat lies in the past. It does not move exp.
	Backdate int64 `json:"backdate,omitzero"`
	// ScopeFormat is ScopeList if scope is a JSON list. The default, "string", is stored as absent.
	ScopeFormat string `json:"scope_format,omitzero"`
	// Header holds further members of the header, without templates. true for x5t, x5t#S256 or x5c
	// stands for the value that the certificate of the signing version gives.
	Header Forced `json:"header,omitzero"`
}

// Opaque is the Format of tokens whose holders see no claims.
const Opaque = "opaque"

// ClaimRules holds a profile's rules for claims.
type ClaimRules struct {
	// Forced lists claims that the server sets and callers cannot override. Their strings may
	// contain templates; see template.go.
	Forced Forced `json:"forced"`
	// Required lists claims that every token must have. It may include reserved claims.
	Required []string `json:"required"`
	// Allowed lists the exact names of the claims that a caller may send. An empty, non-nil list
	// allows none. A nil list allows any printable ASCII name that is not in [jose.ReservedClaims],
	// Forced or Forbidden.
	Allowed []string `json:"allowed,omitzero"`
	// Forbidden lists claims that no token may have, ignoring case.
	Forbidden []string `json:"forbidden"`
	// Schema is an optional JSON Schema (2020-12) that the final claims must satisfy.
	Schema jsontext.Value `json:"schema"`

	// PerLogin lists claims that stay with the login that got them, as identity claims do. All others are
	// rights, which a user's logins at one client share.
	PerLogin []string `json:"per_login,omitzero"`
}

// Forced holds the claims that a profile sets in every token, by name. The JSON values may contain
// templates such as {{application.name}}.
type Forced map[string]jsontext.Value

// MarshalJSONTo writes the claims sorted by name.
func (f Forced) MarshalJSONTo(enc *jsontext.Encoder) error {
	return json.MarshalEncode(enc, map[string]jsontext.Value(f), json.Deterministic(true))
}

// Error reports an invalid profile.
type Error struct {
	Field string // the invalid field, such as "claims.allowed"; empty for the profile as a whole
	Why   string // description of the problem, in lower case
}

// Error returns "profile: field: why".
func (e *Error) Error() string {
	if e.Field == "" {
		return "profile: " + e.Why
	}
	return "profile: " + e.Field + ": " + e.Why
}

func profileError(field, format string, args ...any) error {
	return &Error{Field: field, Why: fmt.Sprintf(format, args...)}
}

// Parse parses a profile's JSON without compiling it. It rejects unknown and duplicate
// members. Errors are of type *Error.
func Parse(text []byte) (*Profile, error) {
	if len(text) > 4*rawjson.MaxSize {
		return nil, profileError("", "must not be longer than 256 KiB")
	}
	// Require an object, because JSON null would otherwise decode to the default profile.
	if jsontext.Value(text).Kind() != '{' {
		return nil, profileError("", "must be a JSON object")
	}
	p := &Profile{}
	if err := json.Unmarshal(text, p, json.RejectUnknownMembers(true)); err != nil {
		var semantic *json.SemanticError
		if errors.As(err, &semantic) {
			return nil, profileError("", "%s at %s is unknown or has the wrong type", showName(semantic.JSONPointer.LastToken()), showName(string(semantic.JSONPointer)))
		}
		return nil, profileError("", "must be JSON in UTF-8, with no duplicate names")
	}
	p.dropDefaults()
	return p, nil
}

// dropDefaults leaves out those members of newer feature levels that only spell out their default, so that
// every release can read the profile.
func (p *Profile) dropDefaults() {
	if p.Format == "jwt" {
		p.Format = ""
	}
	if p.ScopeFormat == "string" {
		p.ScopeFormat = ""
	}
	if len(p.Claims.PerLogin) == 0 {
		p.Claims.PerLogin = nil
	}
	if len(p.Omit) == 0 {
		p.Omit = nil
	}
	if len(p.Header) == 0 {
		p.Header = nil
	}
}

// Canonical returns the profile's canonical JSON, which is stable across a round trip through
// Parse.
func (p *Profile) Canonical() ([]byte, error) { return json.Marshal(p) }
