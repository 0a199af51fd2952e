package wire

import "time"

// A ceremony collects shares one by one, either to create a root token or to replace the shares (a
// rekey). It lives in the memory of one node, so all of its requests must go to that node.
//
// Responses have an envelope on sys/generate-root-token and sys/rotate, and none on
// sys/generate-root and sys/rekey.

// CeremonyStatus describes the progress of a ceremony, which is a rekey or a root token generation.
type CeremonyStatus struct {
	Started  bool   `json:"started"`        // Whether a ceremony is in progress.
	Nonce    string `json:"nonce"`          // Identifies the ceremony. Send it with every share.
	Progress int    `json:"progress"`       // The number of valid shares submitted so far.
	Required int    `json:"required"`       // The number of shares needed.
	Complete bool   `json:"complete"`       // Whether enough shares have been submitted.
	Given    []int  `json:"given,omitzero"` // The numbers of the shares submitted so far.
	// The ID of the node that runs the ceremony. Send all of its requests to that node.
	Node      string    `json:"node"`
	StartedBy string    `json:"started_by,omitzero"` // Who started the ceremony.
	Expires   time.Time `json:"expires,omitzero"`    // When the ceremony expires unless another share arrives.
	Previous  string    `json:"previous,omitzero"`   // How the last ceremony ended, and who ended it.
}

// CeremonyShare is the body of a request that submits one share to a rekey or a root token generation. An invalid share
// isn't counted, and gets a 400 with an error code that starts with `share_`.
type CeremonyShare struct {
	Key   Secret `json:"key,omitzero" api:"required"`   // One share, in hex or base64.
	Nonce string `json:"nonce,omitzero" api:"required"` // The nonce of the ceremony.
}

// CeremonyCancel is the optional body of a request that cancels a rekey or a root token generation.
type CeremonyCancel struct {
	Nonce string `json:"nonce,omitzero"` // If given, only the ceremony with this nonce is canceled.
	Key   Secret `json:"key,omitzero"`   // A current share. A caller without a token needs one to cancel a ceremony that is under way.
}

// GenerateRootRequest is the body of PUT sys/generate-root-token/attempt, which starts a root token generation. If you
// give neither `otp` nor `pgp_key`, the server creates a one-time password.
type GenerateRootRequest struct {
	// A one-time password that encodes the new token. It must have `otp_length` random characters.
	OTP    Secret `json:"otp,omitzero"`
	PGPKey string `json:"pgp_key,omitzero"` // An OpenPGP public key to encrypt the new token to, in base64 or ASCII armor.
}

// GenerateRootStatus describes a root token generation.
type GenerateRootStatus struct {
	CeremonyStatus
	// The new root token, returned only in the response to the last share. With a one-time password, it is the XOR of
	// the token and the password, in unpadded base64. With a PGP key, it is an OpenPGP message in base64.
	EncodedToken     Secret `json:"encoded_token"`
	EncodedRootToken Secret `json:"encoded_root_token"` // An older name for `encoded_token`.
	// The one-time password that the server created. It is returned only when the ceremony starts.
	OTP            Secret `json:"otp"`
	OTPLength      int    `json:"otp_length"`      // The number of characters in a one-time password.
	PGPFingerprint string `json:"pgp_fingerprint"` // The fingerprint of the PGP key, if one was given.
}

// Values of RekeyRequest.Verification. Each names the proof that the server waits for between
// returning the new shares and switching to them.
const (
	VerifyAll       = "all"       // every new share is sent back
	VerifyThreshold = "threshold" // a threshold of the new shares is sent back, as in Vault
	VerifyReceipt   = "receipt"   // the verification nonce is sent back, without a share
	VerifyNone      = "none"      // no proof: the server switches first, so losing its response loses the shares
)

// RekeyRequest is the body of PUT sys/rotate/root/init and sys/rekey/init, which start a rekey.
type RekeyRequest struct {
	SecretShares    Int `json:"secret_shares,omitzero" api:"required"`    // The number of new shares to create.
	SecretThreshold Int `json:"secret_threshold,omitzero" api:"required"` // The number of new shares needed to unseal.
	// One OpenPGP public key to encrypt each new share to, in base64 or ASCII armor.
	PGPKeys StringList `json:"pgp_keys,omitzero"`
	// What you must send back before the new shares take effect: `all` of them, a `threshold` of them, only the
	// verification nonce (`receipt`), or nothing (`none`). With `none`, losing the response loses the shares. The
	// default is `threshold` if `require_verification` is true, and otherwise `none`.
	Verification string `json:"verification,omitzero" enum:"all threshold receipt none"`
	// Require the new shares to be sent back before they take effect.
	RequireVerification Bool `json:"require_verification,omitzero"`
	StoredShares        Int  `json:"stored_shares,omitzero" api:"compat"` // Must be 0, because Signet never stores shares.
	Backup              Bool `json:"backup,omitzero" api:"compat"`        // Must be false, because Signet never stores shares.
	BackupAsVault       Bool `json:"Backup,omitzero" api:"compat"`        // The spelling of `backup` in Vault's Go client.
}

// RekeyStatus describes a rekey. `progress` counts the old shares, and `complete` means that enough of them were
// submitted. The new shares are in effect only if `result` is present.
type RekeyStatus struct {
	CeremonyStatus
	T               int      `json:"t"`                // The number of new shares needed to unseal.
	N               int      `json:"n"`                // The total number of new shares.
	PGPFingerprints []string `json:"pgp_fingerprints"` // The fingerprints of the PGP keys, if any were given.
	Backup          bool     `json:"backup"`           // Always false.
	// What you must send back before the new shares take effect: `all`, `threshold`, `receipt`, or `none`.
	Verification         string `json:"verification,omitzero"`
	VerificationRequired bool   `json:"verification_required"` // Whether the new shares take effect only after verification.
	// The nonce to send back with each new share. It is set once the new shares exist.
	VerificationNonce string `json:"verification_nonce,omitzero"`
	// The new shares, or their OpenPGP messages, in hex. They are returned only once.
	Keys       []Secret     `json:"keys,omitzero"`
	KeysBase64 []Secret     `json:"keys_base64,omitzero"` // The same values, in base64.
	Result     *RekeyResult `json:"result,omitzero"`      // The result of the rekey, once the new shares are in effect.
}

// RekeyVerification describes the second half of a rekey, in which the new shares are sent back. `nonce` is the
// verification nonce, and `progress` counts the new shares.
type RekeyVerification struct {
	CeremonyStatus
	T      int          `json:"t"`               // The number of new shares needed to unseal.
	N      int          `json:"n"`               // The total number of new shares.
	Result *RekeyResult `json:"result,omitzero"` // The result of the rekey, once the new shares are in effect.
}

// RekeyResult describes the last rekey, and the data that earlier shares can still decrypt. It is also the response
// data for GET sys/rotate/root/result.
type RekeyResult struct {
	Generation  uint64      `json:"generation"`   // The number of the current set of shares.
	Time        time.Time   `json:"time"`         // When the rekey took effect.
	Index       uint64      `json:"index"`        // Earlier shares can decrypt the backups up to this Raft index.
	Term        uint64      `json:"term"`         // The version of the barrier key that the rekey created.
	KeysPending int         `json:"keys_pending"` // The number of private keys that the leader hasn't re-encrypted yet.
	Nodes       []RekeyNode `json:"nodes"`        // The cleanup status of each node.
}

// RekeyNode describes one node after a rekey.
type RekeyNode struct {
	Node string `json:"node"` // The ID of the node.
	// The state is `done` once earlier shares can't decrypt anything in the node's data directory. Until then, it is
	// `cleaning`, `sealed`, or `unreachable`.
	State string `json:"state"`
	// The node's scheduled backups that earlier shares can decrypt, up to the newest 100.
	OldBackups     []string `json:"old_backups,omitzero"`
	OldBackupCount int      `json:"old_backup_count"` // The total number of those backups.
}

// Values of RekeyNode.State.
const (
	RekeyDone        = "done"
	RekeyCleaning    = "cleaning"
	RekeySealed      = "sealed"
	RekeyUnreachable = "unreachable"
)
