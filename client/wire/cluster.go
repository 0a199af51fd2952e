package wire

import "time"

// JoinTokenRequest is the body of POST sys/storage/raft/join-token. It requires update and sudo.
type JoinTokenRequest struct {
	NodeID string `json:"node_id" api:"required"` // The ID of the node that may join.
	// Make the node a non-voter, which handles requests but doesn't count toward the quorum.
	NonVoter Bool     `json:"non_voter,omitzero"`
	TTL      Duration `json:"ttl,omitzero" default:"1h"` // The lifetime of the join token, from one minute to one day.
}

// JoinTokenData is the response data for a [JoinTokenRequest].
type JoinTokenData struct {
	JoinToken Secret    `json:"join_token"` // The secret join token. You can't read it again later.
	ID        string    `json:"id"`         // The ID of the join token.
	NodeID    string    `json:"node_id"`    // The ID of the node that may join.
	NonVoter  bool      `json:"non_voter"`  // Whether the node joins as a non-voter.
	ExpiresAt time.Time `json:"expires_at"` // When the join token expires.
}

// StandingJoinTokenRequest is the body of POST sys/storage/raft/standing-join-token, which creates a reusable join
// token. It requires update and sudo.
type StandingJoinTokenRequest struct {
	// The IDs of the nodes that may join. Each may also replace an unreachable node that has the same ID.
	NodeIDs StringList `json:"node_ids" api:"required"`
	// Make new nodes non-voters. A replacement keeps the role of the node that it replaces.
	NonVoter Bool `json:"non_voter,omitzero"`
	// The lifetime of the join token, from one minute to ten years. By default, it doesn't expire.
	TTL Duration `json:"ttl,omitzero"`
}

// StandingJoinTokenData is the response data for a [StandingJoinTokenRequest].
type StandingJoinTokenData struct {
	JoinToken Secret    `json:"join_token"`          // The secret join token. You can't read it again later.
	ID        string    `json:"id"`                  // The ID of the join token.
	NodeIDs   []string  `json:"node_ids"`            // The IDs of the nodes that may join.
	NonVoter  bool      `json:"non_voter"`           // Whether new nodes join as non-voters.
	ExpiresAt time.Time `json:"expires_at,omitzero"` // When the join token expires. It is absent if the token doesn't expire.
}

// JoinRequest is the body of POST sys/storage/raft/join. Send it to the empty node that is joining. It needs no auth
// token.
type JoinRequest struct {
	LeaderAPIAddr string `json:"leader_api_addr,omitzero" api:"required"` // The URL of any node in the cluster.
	// The CA certificate for verifying `leader_api_addr`, in PEM. By default, the system's CAs are used.
	LeaderCACert     string `json:"leader_ca_cert,omitzero"`
	JoinToken        Secret `json:"join_token,omitzero" api:"required"`       // A join token from the cluster.
	LeaderClientCert string `json:"leader_client_cert,omitzero" api:"compat"` // Not supported, and must be empty.
	LeaderClientKey  Secret `json:"leader_client_key,omitzero" api:"compat"`  // Not supported, and must be empty.
	AutoJoin         string `json:"auto_join,omitzero" api:"compat"`          // Not supported, and must be empty.
	// Ignored. For a node that keeps trying, configure `retry_join`.
	Retry Bool `json:"retry,omitzero" api:"compat"`
	// Ignored. The join token determines whether the node votes.
	NonVoter Bool `json:"non_voter,omitzero" api:"compat"`
}

// JoinResponse is the response to a [JoinRequest]. It has no envelope.
type JoinResponse struct {
	Joined bool `json:"joined"` // Whether the node has joined the cluster.
}

// AdmitRequest is the body of POST sys/storage/raft/admit, which a joining node sends to any
// cluster member. The node authenticates by proving that it has a join token, without sending the
// token.
type AdmitRequest struct {
	TokenID string `json:"token_id" api:"required"` // The ID of the join token.
	Proof   []byte `json:"proof" api:"required"`    // An HMAC-SHA-256 of the other fields, keyed with the token's hash.
	NodeID  string `json:"node_id" api:"required"`  // The ID of the joining node.
	// The ID of the node's data directory, which distinguishes it from earlier nodes with the same ID.
	Incarnation string `json:"incarnation" api:"required"`
	CSR         []byte `json:"csr" api:"required"`          // A certificate request (RFC 2986) for the node's key, in DER.
	ClusterAddr string `json:"cluster_addr" api:"required"` // The address of the node's cluster port.
	APIAddr     string `json:"api_addr,omitzero"`           // The node's API address.

	FeatureLevel uint64 `json:"feature_level,omitzero"` // The highest feature level that the node's release supports.
}

// AdmitData is the response data for an [AdmitRequest]. It contains no secrets.
type AdmitData struct {
	Certificate []byte `json:"certificate"` // The joining node's certificate in DER, signed by the cluster's CA.
	Roster      []byte `json:"roster"`      // The cluster's list of nodes, in an internal format.
	Proof       []byte `json:"proof"`       // An HMAC-SHA-256 of this response and the request, keyed with the token's hash.
}

// MemberRequest is the body of POST sys/storage/raft/remove-peer, promote and demote. It requires
// update and sudo. Any node accepts it and forwards it to the leader.
type MemberRequest struct {
	ServerID string `json:"server_id" api:"required"` // The ID of the node.
}

// StepDownRequest is the body of PUT sys/step-down. It requires update and sudo. Any node accepts
// it.
type StepDownRequest struct {
	// The ID of the node that should become the leader, by default the most up-to-date one.
	ServerID string `json:"server_id,omitzero"`
}

// RaftConfiguration is the response data for GET sys/storage/raft/configuration.
type RaftConfiguration struct {
	Config RaftServers `json:"config"` // The cluster's nodes.
}

// RaftServers lists the nodes and the version of the cluster configuration.
type RaftServers struct {
	Servers []RaftServer `json:"servers"` // Every node of the cluster.
	Index   uint64       `json:"index"`   // The version of the list of nodes, which increases when it changes.

	FeatureLevel uint64 `json:"feature_level"` // The cluster's feature level. It rises once every node supports a higher one.

	// How many voters can fail before requests stop, as in autopilot's state. Servers up to 0.7.0 omit it.
	FailureTolerance *int `json:"failure_tolerance,omitzero"`
}

// RaftServer describes one node. If the node is unreachable, the fields that it reports itself are zero or absent. A
// node of an earlier release omits some of them.
type RaftServer struct {
	NodeID          string `json:"node_id"`          // The ID of the node.
	Address         string `json:"address"`          // The address of the node's cluster port.
	Leader          bool   `json:"leader"`           // Whether the node is the leader.
	ProtocolVersion string `json:"protocol_version"` // The Raft protocol version, always `3`.
	Voter           bool   `json:"voter"`            // Whether the node currently votes.

	APIAddress string `json:"api_address"` // The node's API address.
	WillVote   bool   `json:"will_vote"`   // Whether the node is a voter, or becomes one once it has caught up.
	Reachable  bool   `json:"reachable"`   // Whether the node responded.
	Sealed     bool   `json:"sealed"`      // Whether the node is sealed.
	Serving    bool   `json:"serving"`     // Whether the node has a lease from the leader, which it needs to handle requests.
	Healthy    bool   `json:"healthy"`     // Whether the node can write its audit log.
	Version    string `json:"version"`     // The node's software version.

	FeatureLevel uint64 `json:"feature_level"` // The highest feature level that the node's release supports.

	LastIndex  uint64 `json:"last_index"`  // The index of the node's last Raft log entry.
	StateIndex uint64 `json:"state_index"` // The Raft index of the state from which the node handles requests.
	// The SHA-256 of the node's state at `state_index`, in hex. Nodes at the same index have the same digest. It is
	// returned only with `digest=true`.
	Digest string `json:"digest,omitzero"`

	// The milliseconds left on the node's lease, or 0 if it has none. A single-node cluster doesn't need a lease.
	LeaseLeftMs *int64 `json:"lease_left_ms,omitzero"`
	// How many milliseconds the node's clock is ahead of the voters' median, to within half a round trip. It is absent
	// unless a quorum of voters reported their clocks.
	ClockOffsetMs  *int64    `json:"clock_offset_ms,omitzero"`
	AuditFreeBytes *int64    `json:"audit_free_bytes,omitzero"` // The free space on the file system of the node's audit log.
	SealedSince    time.Time `json:"sealed_since,omitzero"`     // When a sealed node started or was sealed, by its own clock.
	UnsealProgress *int      `json:"unseal_progress,omitzero"`  // The number of valid shares that a sealed node has received.

	// Why the node is unreachable or gets no lease from the leader, including the address that can't be reached.
	Error string `json:"error,omitzero"`
}

// HAStatus is the response to GET sys/ha-status. As in Vault, the node list appears both at the top
// level and under data.
type HAStatus struct {
	RequestID string   `json:"request_id"` // The ID of the request in the audit log.
	Nodes     []HANode `json:"nodes"`      // Every node of the cluster.
	Data      HANodes  `json:"data"`       // The same list of nodes.
}

// HANodes is the data of [HAStatus].
type HANodes struct {
	Nodes []HANode `json:"nodes"` // Every node of the cluster.
}

// HANode describes one node in [HAStatus].
type HANode struct {
	Hostname       string `json:"hostname"`        // The ID of the node.
	APIAddress     string `json:"api_address"`     // The node's API address.
	ClusterAddress string `json:"cluster_address"` // The URL of the node's cluster port.
	ActiveNode     bool   `json:"active_node"`     // Whether the node is the leader. The other nodes handle requests too.
	// When the node last responded. It is null for the leader and for unreachable nodes.
	LastEcho *time.Time `json:"last_echo"`
	Version  string     `json:"version"` // The node's software version, or empty if it is unreachable.
	// The highest feature level that the node's release supports, or 0 if it is unreachable.
	FeatureLevel uint64 `json:"feature_level"`
}

// JoinTokenList is the response data for LIST sys/storage/raft/join-token, which requires sudo. It
// describes the unexpired join tokens, without their secrets.
type JoinTokenList struct {
	Keys    []string                 `json:"keys"`     // The IDs of the join tokens.
	KeyInfo map[string]JoinTokenInfo `json:"key_info"` // The details of each join token, by ID.
}

// JoinTokenInfo describes one join token.
type JoinTokenInfo struct {
	NodeID string `json:"node_id"` // The ID of the node that may join. It is empty for a standing token.
	// The IDs of the nodes that can still use a standing token. It is absent for a single-use token.
	NodeIDs   *[]string `json:"node_ids,omitzero"`
	NonVoter  bool      `json:"non_voter"`           // Whether the node joins as a non-voter.
	CreatedAt time.Time `json:"created_at"`          // When the join token was created.
	ExpiresAt time.Time `json:"expires_at,omitzero"` // When the join token expires. It is absent if the token doesn't expire.
	CreatedBy string    `json:"created_by"`          // The display name of the auth token that created it.
	UsedBy    string    `json:"used_by,omitzero"`    // The data directory ID (incarnation) of the node that used it.
}
