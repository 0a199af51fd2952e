package gate

// The kinds of values that the audit log has as keyed hashes. Hashes of one kind and
// one key are comparable, and no others. So the question of each kind is who can have
// values of their own choice hashed in it, and thereby test guesses on what the log has.
const (
	// Inputs are guessable. Each verb has its own kind: only who may do the same with
	// the same key can test a guess.
	HashSigned    = "signed"
	HashVerified  = "verified"
	HashMACed     = "maced"
	HashEncrypted = "encrypted"
	HashDecrypted = "decrypted"

	// What a key has made cannot be guessed without the key. The verbs that make it and
	// those that take it share a kind, so that it can be followed from record to record.
	HashSignature  = "signature"
	HashMAC        = "mac"
	HashCiphertext = "ciphertext"
	HashToken      = "token"
	HashWrappedKey = "wrapped key"

	// Claims are guessable, and comparable within an issuer and a name: by who may issue
	// tokens with a value of their choice there, or revoke by subject.
	HashClaim = "claim"

	// Only who may write the policy or the profile can test a guess.
	HashPolicy  = "policy"
	HashProfile = "profile"
)

