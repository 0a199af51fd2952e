package gate

// Kinds of values that appear in the audit log as keyed hashes. Equal values have equal hashes only
// within one kind and key.
//
// A reader of the audit log could test a guess at a hashed value by sending the guess in a request
// and comparing the two hashes. To limit who can do that, operations that need different
// permissions hash guessable values under different kinds.
const (
	// Inputs are guessable, so each operation has its own kind. Testing a guess requires permission
	// for the same operation on the same key.
	HashSigned    = "signed"
	HashVerified  = "verified"
	HashMACed     = "maced"
	HashEncrypted = "encrypted"
	HashDecrypted = "decrypted"

	// Outputs cannot be guessed without the key. The operation that creates a value and the one
	// that accepts it, such as sign and verify, therefore share a kind. This lets a reader trace
	// the value across audit records.
	HashSignature  = "signature"
	HashMAC        = "mac"
	HashCiphertext = "ciphertext"
	HashToken      = "token"
	HashWrappedKey = "wrapped key"

	// JWT claim values are guessable. Their hashes match only for the same issuer and claim name.
	// Testing a guess requires permission to issue tokens with a chosen value, or to revoke by
	// subject.
	HashClaim = "claim"

	// Listing a user's grants and replacing one need neither permission, so each has its own kind for
	// the subject.
	HashListedSubject   = "listed subject"
	HashReplacedSubject = "replaced subject"

	// These kinds are for the contents of policies and JWT profiles. Testing a guess at the
	// contents requires permission to write the policy or profile.
	HashPolicy  = "policy"
	HashProfile = "profile"

	// The values of settings, such as role IDs, match only for the same object and setting.
	hashSetting = "setting"
)

// HashContext returns the kind under which an operation, such as "transit/decrypt", hashes the
// context of a derived key. Contexts are guessable, so each operation has its own kind.
func HashContext(operation string) string { return "context of " + operation }
