package wire

import "time"

// JoinTokenRequest is the body of POST sys/storage/raft/join-token. It requires update and sudo.
type JoinTokenRequest struct {
	NodeID   string   `json:"node_id"`
	NonVoter Bool     `json:"non_voter,omitzero"` // if true, the node joins as a replica, which serves requests but does not vote
	TTL      Duration `json:"ttl,omitzero"`       // lifetime of the join token: one minute to one day; default one hour
}

// JoinTokenData is the response data for a [JoinTokenRequest].
type JoinTokenData struct {
	JoinToken Secret    `json:"join_token"` // the secret token, which cannot be read again later
	ID        string    `json:"id"`
	NodeID    string    `json:"node_id"`
	NonVoter  bool      `json:"non_voter"`
	ExpiresAt time.Time `json:"expires_at"`
}

// StandingJoinTokenRequest is the body of POST sys/storage/raft/standing-join-token. It requires
// update and sudo.
type StandingJoinTokenRequest struct {
	NodeIDs  StringList `json:"node_ids"`           // the nodes that may join, and replace a silent member with their id
	NonVoter Bool       `json:"non_voter,omitzero"` // if true, new nodes join as replicas; a replacement keeps its predecessor's role
	TTL      Duration   `json:"ttl,omitzero"`       // lifetime of the join token: one minute to ten years; by default it does not expire
}

// StandingJoinTokenData is the response data for a [StandingJoinTokenRequest].
type StandingJoinTokenData struct {
	JoinToken Secret    `json:"join_token"` // the secret token, which cannot be read again later
	ID        string    `json:"id"`
	NodeIDs   []string  `json:"node_ids"`
	NonVoter  bool      `json:"non_voter"`
	ExpiresAt time.Time `json:"expires_at,omitzero"` // absent if the token does not expire
}

// JoinRequest is the body of POST sys/storage/raft/join, sent to the empty node that is joining. No
// auth token is needed. The fields follow Vault's, but a request that sets LeaderClientCert,
// LeaderClientKey or AutoJoin is rejected.
type JoinRequest struct {
	LeaderAPIAddr    string `json:"leader_api_addr,omitzero"` // URL of any node in the cluster
	LeaderCACert     string `json:"leader_ca_cert,omitzero"`  // PEM CA certificate for verifying leader_api_addr; defaults to the system's roots
	JoinToken        Secret `json:"join_token,omitzero"`
	LeaderClientCert string `json:"leader_client_cert,omitzero"`
	LeaderClientKey  Secret `json:"leader_client_key,omitzero"`
	AutoJoin         string `json:"auto_join,omitzero"`
	Retry            Bool   `json:"retry,omitzero"`     // ignored; the response reports whether the node joined
	NonVoter         Bool   `json:"non_voter,omitzero"` // ignored; the join token determines whether the node votes
}

// JoinResponse is the response to a [JoinRequest]. It has no envelope.
type JoinResponse struct {
	Joined bool `json:"joined"`
}

// AdmitRequest is the body of POST sys/storage/raft/admit, which a joining node sends to any
// cluster member. The node authenticates by proving that it has a join token, without sending the
// token.
type AdmitRequest struct {
	TokenID     string `json:"token_id"` // ID of the join token
	Proof       []byte `json:"proof"`    // HMAC-SHA-256 over the other fields, keyed with the token's hash
	NodeID      string `json:"node_id"`
	Incarnation string `json:"incarnation"`
	CSR         []byte `json:"csr"` // DER of a certificate request (RFC 2986) for the node's key
	ClusterAddr string `json:"cluster_addr"`
	APIAddr     string `json:"api_addr,omitzero"`

	FeatureLevel uint64 `json:"feature_level,omitzero"` // highest feature level the node's build supports
}

// AdmitData is the response data for an [AdmitRequest]. It contains no secrets.
type AdmitData struct {
	Certificate []byte `json:"certificate"` // the joining node's certificate in DER, signed by the cluster's CA
	Roster      []byte `json:"roster"`
	Proof       []byte `json:"proof"` // HMAC-SHA-256 over this response and the request, keyed with the token's hash
}

// MemberRequest is the body of POST sys/storage/raft/remove-peer, promote and demote. It requires
// update and sudo. Any node accepts it and forwards it to the leader.
type MemberRequest struct {
	ServerID string `json:"server_id"`
}

// StepDownRequest is the body of PUT sys/step-down. It requires update and sudo. Any node accepts
// it.
type StepDownRequest struct {
	ServerID string `json:"server_id,omitzero"` // ID of the node that should become leader; defaults to the most up-to-date node
}

// RaftConfiguration is the response data for GET sys/storage/raft/configuration.
type RaftConfiguration struct {
	Config RaftServers `json:"config"`
}

// RaftServers lists the nodes and the version of the cluster configuration.
type RaftServers struct {
	Servers []RaftServer `json:"servers"`
	Index   uint64       `json:"index"`

	FeatureLevel uint64 `json:"feature_level"` // the cluster's feature level, raised once every node supports a higher one
}

// RaftServer describes one node. The Vault-compatible fields come first.
type RaftServer struct {
	NodeID          string `json:"node_id"`
	Address         string `json:"address"` // address of the cluster port
	Leader          bool   `json:"leader"`
	ProtocolVersion string `json:"protocol_version"`
	Voter           bool   `json:"voter"`

	APIAddress string `json:"api_address"`
	WillVote   bool   `json:"will_vote"` // true if the node will become a voter once it has caught up
	Reachable  bool   `json:"reachable"` // whether the node responded; if not, the values of the fields below are unknown
	Sealed     bool   `json:"sealed"`
	Serving    bool   `json:"serving"` // true if the node holds a lease from the leader, which it needs to serve requests
	Healthy    bool   `json:"healthy"` // true if the node can write its audit log
	Version    string `json:"version"`

	FeatureLevel uint64 `json:"feature_level"` // highest feature level the node's build supports

	LastIndex  uint64 `json:"last_index"`  // index of the node's last log entry
	StateIndex uint64 `json:"state_index"` // raft index of the state from which the node serves requests
	// Digest is the hex SHA-256 of the node's state at StateIndex. Nodes at the same index have the
	// same digest. It is returned only with ?digest=true.
	Digest string `json:"digest,omitzero"`

	// The following fields are absent if unknown, as for a node of an older release.

	LeaseLeftMs *int64 `json:"lease_left_ms,omitzero"` // time left on the node's serving lease; 0 if it has none. A sole member needs none
	// ClockOffsetMs is how far the node's clock is ahead of the voters' median, to within half a
	// round trip. It is absent unless a majority of the voters reported their clocks.
	ClockOffsetMs  *int64    `json:"clock_offset_ms,omitzero"`
	AuditFreeBytes *int64    `json:"audit_free_bytes,omitzero"` // free space on the file system of the node's audit log
	SealedSince    time.Time `json:"sealed_since,omitzero"`     // when a sealed node started or was sealed, by its own clock
	UnsealProgress *int      `json:"unseal_progress,omitzero"`  // valid shares that a sealed node has received

	// Error says why the node does not respond or gets no lease from the leader, and names the address that cannot be reached.
	Error string `json:"error,omitzero"`
}

// HAStatus is the response to GET sys/ha-status. As in Vault, the node list appears both at the top
// level and under data.
type HAStatus struct {
	RequestID string   `json:"request_id"`
	Nodes     []HANode `json:"nodes"`
	Data      HANodes  `json:"data"`
}

// HANodes is the data of [HAStatus].
type HANodes struct {
	Nodes []HANode `json:"nodes"`
}

// HANode describes one node in [HAStatus].
type HANode struct {
	Hostname       string     `json:"hostname"` // the node ID
	APIAddress     string     `json:"api_address"`
	ClusterAddress string     `json:"cluster_address"` // URL of the node's cluster port
	ActiveNode     bool       `json:"active_node"`     // true for the leader; the other nodes serve requests too
	LastEcho       *time.Time `json:"last_echo"`       // when the node last responded; null for the leader and for unreachable nodes
	Version        string     `json:"version"`         // the node's software version; empty if the node is unreachable
	FeatureLevel   uint64     `json:"feature_level"`   // highest feature level the node's build supports; 0 if the node is unreachable
}

// JoinTokenList is the response data for LIST sys/storage/raft/join-token, which requires sudo. It
// describes the unexpired join tokens, without their secrets.
type JoinTokenList struct {
	Keys    []string                 `json:"keys"`     // join token IDs
	KeyInfo map[string]JoinTokenInfo `json:"key_info"` // details of each join token, by ID
}

// JoinTokenInfo describes one join token.
type JoinTokenInfo struct {
	NodeID    string    `json:"node_id"`           // empty for a standing token
	NodeIDs   *[]string `json:"node_ids,omitzero"` // the nodes that a standing token still admits; nil for a single-use token
	NonVoter  bool      `json:"non_voter"`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at,omitzero"` // absent if the token does not expire
	CreatedBy string    `json:"created_by"`          // display name of the auth token that created this join token
	UsedBy    string    `json:"used_by,omitzero"`    // data directory ID (incarnation) of the node that used this join token
}
