package kms

import (
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
)

// hashOf is the keyed hash of a sensitive value of a key, issuer or policy for the log;
// "" for nil, which stands for absent, and for a value without a kind, which nobody
// compares.
func (s *Service) hashOf(kind, key string, b []byte) string {
	if b == nil || kind == "" {
		return ""
	}
	return s.gate.Hash(audit.Domain{Kind: kind, Key: key}, b)
}

// hashOfClaim is the keyed hash of the JSON of a claim.
func (s *Service) hashOfClaim(issuer, name string, value []byte) string {
	return s.gate.Hash(audit.Domain{Kind: gate.HashClaim, Key: issuer, Name: name}, value)
}
