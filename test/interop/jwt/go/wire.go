package main

import "encoding/json"

// samples holds the test tokens. "interop issue" writes it as JSON, and every verifier reads it.
type samples struct {
	Audience string   `json:"audience"` // the audience that verifiers expect
	Subject  string   `json:"subject"`  // "sub" claim of all tokens except the forged ones
	Issuers  []sample `json:"issuers"`  // one issuer for each signing algorithm
}

// sample is an issuer and its tokens.
type sample struct {
	Alg     string            `json:"alg"`
	Name    string            `json:"name"`   // the issuer's name in API paths
	Issuer  string            `json:"issuer"` // "iss" claim of the issuer's tokens
	JWKS    json.RawMessage   `json:"jwks"`   // the issuer's public keys, as served at JWKSURI
	JWKSURI string            `json:"jwks_uri"`
	Kept    bool              `json:"kept"`   // true for an HMAC key, which stays in Signet; the JWKS is then empty
	Tokens  map[string]string `json:"tokens"` // kind of token (see the constants below) → token
}

// The kinds of test tokens. Even the invalid ones have the correct kid header.
const (
	good          = "good"
	access        = "access"         // a valid access token: typ at+jwt, two audiences, a scope
	forged        = "forged"         // one bit of "sub" is flipped
	flipped       = "flipped"        // one bit of the signature is flipped
	expired       = "expired"        // correctly signed, but expired
	wrongAudience = "wrong_audience" // correctly signed, but for another audience
)

func kinds() []string { return []string{good, access, forged, flipped, expired, wrongAudience} }

// verdict is one library's result for one token.
type verdict struct {
	Language string `json:"language"`
	Library  string `json:"library"`
	Version  string `json:"version"`
	Alg      string `json:"alg"`
	Kind     string `json:"kind"`
	Verdict  string `json:"verdict"`
	Reason   string `json:"reason"` // why the token was rejected, or why the library cannot check it
	Error    string `json:"error"`  // the library's message, for debugging
}

// Values of verdict.Verdict.
const (
	accepted = "accepted"
	refused  = "refused"
	lacking  = "lacking" // the library has no such algorithm
	left     = "left"    // the library expects its caller to check the expiry or audience
)

// Values of verdict.Reason with which a correct verifier rejects the invalid test tokens.
const (
	badSignature = "signature"
	isExpired    = "expired"
	badAudience  = "audience"
)

// expectedReason returns the expected rejection reason for a kind of token, or "" if it is valid.
func expectedReason(kind string) string {
	switch kind {
	case forged, flipped:
		return badSignature
	case expired:
		return isExpired
	case wrongAudience:
		return badAudience
	}
	return ""
}

// algs returns all issuer algorithms in table order.
func algs() []string {
	return []string{
		"ES256", "ES384", "ES512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512",
		"EdDSA", "Ed25519", "HS256", "HS384", "HS512",
	}
}
