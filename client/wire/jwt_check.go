package wire

// JWTCheck is the result of one check of a token, in a response to a request with explain. The
// first failed check of a response has the response's reason.
type JWTCheck struct {
	Name    JWTCheckName   `json:"name"`
	Result  JWTCheckResult `json:"result"`
	Reason  JWTReason      `json:"reason,omitzero"` // set only if the check failed
	Message string         `json:"message"`         // one sentence for people, which quotes nothing from the token; its wording may change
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
