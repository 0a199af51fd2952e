package authstate

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stored"
)

// TokenSettings describe the tokens that a login yields. [AppRole] and [ExternalRole] embed them, and the codec stores
// them among the role's own fields, so a new codec name must be unused in both.
type TokenSettings struct {
	Application string   `codec:"a,omitempty"` // the application that owns the role's tokens
	Policies    []string `codec:"p,omitempty"` // policy names as the operator wrote them; they are lower-cased at login
	NoDefault   bool     `codec:"f,omitempty"` // if true, tokens do not get the "default" policy
	TTL         int64    `codec:"t,omitempty"` // initial token lifetime in seconds; 0 means the system default
	MaxTTL      int64    `codec:"l,omitempty"` // maximum token lifetime in seconds, including renewals; 0 means the system limit
	ExplicitMax int64    `codec:"x,omitempty"` // hard limit on token lifetime in seconds, even for periodic tokens; 0 means none
	Period      int64    `codec:"q,omitempty"` // seconds that each renewal grants a periodic token; 0 if tokens are not periodic
	Uses        int64    `codec:"u,omitempty"` // uses per token; 0 means unlimited
	TokenCIDRs  []string `codec:"k,omitempty"` // addresses allowed to use the tokens; empty allows all
	TokenType   string   `codec:"y,omitempty"` // "", or a constant such as BatchType; see YieldsBatch

	AliasMetadata map[string]string `codec:"M,omitempty"` // has no effect, but Terraform reads it back
}

// minLevel returns the feature level that the settings need.
func (s *TokenSettings) minLevel() uint64 {
	return max(stored.LevelIf(s.TokenType != "", feature.StoredAsWritten),
		stored.LevelIf(NamesBatch(s.TokenType), feature.BatchTokens),
		stored.LevelIf(len(s.AliasMetadata) != 0, feature.AliasMetadata))
}
