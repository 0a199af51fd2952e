package wire

// JWTCheck is the result of one check of a token, in the response to a request that sets `explain`. The first failed
// check has the same reason as the response.
type JWTCheck struct {
	// The name of the check, such as `signature` or `audience`. Later releases may add checks.
	Name   JWTCheckName   `json:"name"`
	Result JWTCheckResult `json:"result"`          // The outcome: `passed`, `failed`, or `not_checked`.
	Reason JWTReason      `json:"reason,omitzero"` // Why the check failed. It is absent otherwise.
	// An explanation for people. It quotes nothing from the token, and its wording may change.
	Message string `json:"message"`
}

// JWTCheckName names a check of a token. Later releases may add checks.
type JWTCheckName string

// Checks of a token. All after JWTCheckSignature run only if the signature is verified.
const (
	JWTCheckForm      JWTCheckName = "form"       // the token's structure, header and claims are well-formed
	JWTCheckSignature JWTCheckName = "signature"  // a key of the issuer signed it; for an encrypted token, this includes decryption
	JWTCheckType      JWTCheckName = "type"       // it has the required typ
	JWTCheckIssuer    JWTCheckName = "issuer"     // its iss is the issuer's
	JWTCheckAudience  JWTCheckName = "audience"   // its aud has the required audience
	JWTCheckTime      JWTCheckName = "time"       // exp, nbf, iat and max_age allow it now
	JWTCheckProfile   JWTCheckName = "profile"    // its claims fit the required profile
	JWTCheckRevoked   JWTCheckName = "revoked"    // it is not revoked
	JWTCheckSingleUse JWTCheckName = "single_use" // no earlier request used it up
	JWTCheckKey       JWTCheckName = "key"        // the key that signed it is not compromised
	JWTCheckProof     JWTCheckName = "proof"      // the caller takes tokens that are bound to a key; listed only for such a token
	JWTCheckScopes    JWTCheckName = "scopes"     // it has the required scopes
)

// JWTCheckResult is the outcome of a check.
type JWTCheckResult string

// Outcomes of a check.
const (
	JWTPassed     JWTCheckResult = "passed"
	JWTFailed     JWTCheckResult = "failed"
	JWTNotChecked JWTCheckResult = "not_checked" // the request did not ask for the check, or the token was refused before it could run
)
