package wire

import "time"

// InitStatus is the response to GET sys/init, which needs no token. It has no envelope.
type InitStatus struct {
	Initialized bool `json:"initialized"`
	// Attempt is set while an init has begun on this node and not finished. Nodes compare it before
	// an init, so that two at once cannot make two clusters.
	Attempt string `json:"init_attempt,omitzero"`
}

// InitRequest is the body of PUT sys/init. It needs no token. Use the Recovery fields with
// auto-unseal and the Secret fields otherwise. If PGP keys are given, the response holds OpenPGP
// messages in place of the secrets. Each key is in base64 or ASCII armor, and each share needs one.
type InitRequest struct {
	SecretShares      Int        `json:"secret_shares,omitzero"`
	SecretThreshold   Int        `json:"secret_threshold,omitzero"`
	StoredShares      Int        `json:"stored_shares,omitzero"`
	PGPKeys           StringList `json:"pgp_keys,omitzero"`
	RecoveryShares    Int        `json:"recovery_shares,omitzero"`
	RecoveryThreshold Int        `json:"recovery_threshold,omitzero"`
	RecoveryPGPKeys   StringList `json:"recovery_pgp_keys,omitzero"`
	RootTokenPGPKey   string     `json:"root_token_pgp_key,omitzero"`
	JoinNodes         StringList `json:"join_nodes,omitzero"` // ids of all nodes, this one too, for which to create a standing join token
}

// InitResponse is the response to PUT sys/init. It has no envelope. These secrets are never shown
// again. The node stays sealed.
type InitResponse struct {
	Keys       []Secret `json:"keys"`        // the unseal shares, hex-encoded
	KeysBase64 []Secret `json:"keys_base64"` // the same shares, standard base64
	// With auto-unseal, recovery shares replace keys and keys_base64. They can unseal the server
	// even if the external KMS is lost.
	RecoveryKeys       []Secret `json:"recovery_keys,omitzero"`
	RecoveryKeysBase64 []Secret `json:"recovery_keys_base64,omitzero"`
	RootToken          Secret   `json:"root_token"`
	JoinToken          Secret   `json:"join_token,omitzero"` // the standing join token for join_nodes; never encrypted to a PGP key
}

// SealStatus is the response to GET sys/seal-status and PUT sys/unseal, which need no token. It has
// no envelope. T, N and Progress are 0 before init.
type SealStatus struct {
	Type         string `json:"type"` // seal type: "shamir", "transit" or "exec"
	Initialized  bool   `json:"initialized"`
	Sealed       bool   `json:"sealed"`
	T            int    `json:"t"`        // number of shares needed to unseal
	N            int    `json:"n"`        // total shares
	Progress     int    `json:"progress"` // valid shares submitted since the last reset
	Nonce        string `json:"nonce"`    // identifies the unseal in progress; empty if there is none
	Version      string `json:"version"`  // the server's software version, in semver format
	BuildDate    string `json:"build_date"`
	Migration    bool   `json:"migration"`     // true if the configured seals differ from those that protect the root key, so a seal migration is needed
	RecoverySeal bool   `json:"recovery_seal"` // true if the server uses auto-unseal, so its shares are recovery shares
	ClusterName  string `json:"cluster_name"`
	ClusterID    string `json:"cluster_id"`
	StorageType  string `json:"storage_type"` // always "raft"
	// Given lists the numbers of the shares that Progress counts, in the order of their arrival. It
	// is absent if there are none. The pointer keeps SealStatus comparable.
	Given *[]int `json:"given,omitzero"`
	// Waiting explains why auto-unseal has not succeeded yet, or that the node missed a rekey.
	Waiting string `json:"waiting,omitzero"`
	// SealTokenTTL is the remaining lifetime, in seconds, of the token that this node's transit
	// seal uses. With several seals, it is the shortest such lifetime. It is 0 if a token has
	// expired, and absent if no expiry is known.
	SealTokenTTL *int64 `json:"seal_token_ttl,omitzero"`
	// SealWarning explains why a transit seal token will expire or could not be renewed.
	SealWarning string `json:"seal_warning,omitzero"`
}

// UnsealRequest is the body of PUT sys/unseal, which needs no token. It submits one share in hex or
// base64. The response to the final share is sent once the node is unsealed. A bad share is not
// counted and gets a 400 with one of the share_ codes.
//
// Setting the Reset field discards the shares submitted so far. A reset gets a 403 unless one of
// these holds:
//   - It comes from an address that submitted one of those shares.
//   - It includes a valid share, which then counts as the first of the new attempt.
//   - No share has arrived for ten minutes.
type UnsealRequest struct {
	Key     Secret `json:"key,omitzero"`
	Reset   Bool   `json:"reset,omitzero"`
	Nonce   string `json:"nonce,omitzero"`   // nonce of the unseal attempt to reset, as shown by sys/seal-status; used only with reset
	Migrate Bool   `json:"migrate,omitzero"` // true is rejected with a 400; use sys/migrate-seal
}

// VerifyShareRequest is the body of PUT sys/verify-share, which checks a share without using it. It
// needs no token.
type VerifyShareRequest struct {
	Key Secret `json:"key,omitzero"`
}

// VerifyShareData is the response data for a [VerifyShareRequest].
type VerifyShareData struct {
	Index      int    `json:"index"`      // the share's number, from 1 to the total number of shares
	Generation uint64 `json:"generation"` // number of the set that the share belongs to: 1 after init, incremented by each rekey
}

// Health is the response to GET and HEAD sys/health, which need no token. It has no envelope. The
// default status codes are 200 (serving), 429 (standby), 501 (not initialized) and 503 (sealed or
// unhealthy).
type Health struct {
	Initialized        bool   `json:"initialized"`
	Sealed             bool   `json:"sealed"`
	Standby            bool   `json:"standby"`
	PerformanceStandby bool   `json:"performance_standby"`
	ServerTimeUTC      int64  `json:"server_time_utc"` // the server's current time in Unix seconds
	Version            string `json:"version"`
	ClusterName        string `json:"cluster_name"`
	ClusterID          string `json:"cluster_id"`
	// NodeID is the id of the node that answered.
	NodeID string `json:"node_id,omitzero"`
	// Reason is the error code with which the node currently rejects requests. If the node serves
	// requests, Reason is empty, or "stopping" shortly before a shutdown.
	Reason Code `json:"reason,omitzero"`
	// Why is a human-readable explanation of Reason.
	Why string `json:"why,omitzero"`
	// FeatureLevel is the cluster's feature level. It is absent while the node is sealed.
	FeatureLevel uint64 `json:"feature_level,omitzero"`
	// AuditAdoptionLeft is the percentage of the node's earlier audit records that its hash tree has
	// yet to take in, rounded up. It is absent once all are adopted, and while the node is sealed.
	AuditAdoptionLeft int `json:"audit_adoption_left,omitzero"`
	// AuditFindings counts the findings against the audit logs of all nodes that nobody has
	// acknowledged. It does not affect the HTTP status.
	AuditFindings int `json:"audit_findings,omitzero"`
	// SealTokenTTL is the remaining lifetime of the transit seal's token in seconds, as in
	// sys/seal-status.
	SealTokenTTL *int64 `json:"seal_token_ttl,omitzero"`
	// SealWarning explains why the transit seal's token will expire or could not be renewed. It
	// does not affect the HTTP status.
	SealWarning string `json:"seal_warning,omitzero"`
}

// Leader is the response to GET sys/leader, which needs no token. It has no envelope.
type Leader struct {
	HAEnabled            bool      `json:"ha_enabled"`
	IsSelf               bool      `json:"is_self"`
	ActiveTime           time.Time `json:"active_time,omitzero"` // when this node became the leader, in RFC 3339; absent on a follower
	LeaderAddress        string    `json:"leader_address"`
	LeaderClusterAddress string    `json:"leader_cluster_address"`
	RaftCommittedIndex   uint64    `json:"raft_committed_index"`
	RaftAppliedIndex     uint64    `json:"raft_applied_index"`
}
