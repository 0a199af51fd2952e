package gate

// Kinds of values that appear in the audit log as keyed hashes. Hashes are comparable only within
// one kind and key. A caller that can get chosen values hashed under a kind can test guesses
// against the log, so kinds are separated by permission.
const (
	// Inputs are guessable, so each operation has its own kind. Testing a guess requires permission
	// for the same operation on the same key.
	HashSigned    = "signed"
	HashVerified  = "verified"
	HashMACed     = "maced"
	HashEncrypted = "encrypted"
	HashDecrypted = "decrypted"

	// Outputs cannot be guessed without the key. Producers and consumers share a kind, so that a
	// value can be traced across records.
	HashSignature  = "signature"
	HashMAC        = "mac"
	HashCiphertext = "ciphertext"
	HashToken      = "token"
	HashWrappedKey = "wrapped key"

	// Claims are guessable, and comparable per issuer and claim name. Testing a guess requires
	// permission to issue tokens with a chosen value, or to revoke by subject.
	HashClaim = "claim"

	// Testing a guess requires permission to write the policy or profile.
	HashPolicy  = "policy"
	HashProfile = "profile"
)
