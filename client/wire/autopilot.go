package wire

import "time"

// AutopilotConfigRequest is the body of POST sys/storage/raft/autopilot/configuration, with the
// same fields as in Vault. It requires update and sudo. Absent fields are left unchanged.
type AutopilotConfigRequest struct {
	CleanupDeadServers Bool `json:"cleanup_dead_servers,omitzero"` // Remove dead nodes from the cluster automatically.
	// How long a node must be unreachable to count as dead. It must be at least one minute.
	DeadServerLastContactThreshold Duration `json:"dead_server_last_contact_threshold,omitzero" default:"24h"`
	// How long a node can go without hearing from a leader before it counts as unhealthy.
	LastContactThreshold Duration `json:"last_contact_threshold,omitzero" default:"10s"`
	// How many Raft log entries a node can fall behind before it counts as unhealthy.
	MaxTrailingLogs Int `json:"max_trailing_logs,omitzero" default:"1000"`
	// The number of voters that must remain after a dead node is removed. With `cleanup_dead_servers`, it must be at
	// least 3.
	MinQuorum Int `json:"min_quorum,omitzero"`
	// How long a new node must be healthy before it becomes a voter.
	ServerStabilizationTime Duration `json:"server_stabilization_time,omitzero" default:"2s" api:"zero"`
}

// AutopilotConfig is the response data for GET sys/storage/raft/autopilot/configuration. As in Vault, durations are
// strings such as `24h0m0s`.
type AutopilotConfig struct {
	CleanupDeadServers bool `json:"cleanup_dead_servers"` // Whether dead nodes are removed automatically.
	// How long a node must be unreachable to count as dead.
	DeadServerLastContactThreshold string `json:"dead_server_last_contact_threshold"`
	// How long a node can go without hearing from a leader before it counts as unhealthy.
	LastContactThreshold string `json:"last_contact_threshold"`
	// How many Raft log entries a node can fall behind before it counts as unhealthy.
	MaxTrailingLogs uint64 `json:"max_trailing_logs"`
	// The number of voters that must remain after a dead node is removed.
	MinQuorum               uint64 `json:"min_quorum"`
	ServerStabilizationTime string `json:"server_stabilization_time"` // How long a new node must be healthy before it becomes a voter.
}

// AutopilotState is the response data for GET sys/storage/raft/autopilot/state: the leader's view
// of the cluster.
type AutopilotState struct {
	Healthy          bool                       `json:"healthy"`             // Whether every node is healthy.
	FailureTolerance int                        `json:"failure_tolerance"`   // How many voters can fail before requests stop.
	Leader           string                     `json:"leader"`              // The ID of the leader.
	Voters           []string                   `json:"voters"`              // The IDs of the voters.
	NonVoters        []string                   `json:"non_voters,omitzero"` // The IDs of the non-voters.
	Servers          map[string]AutopilotServer `json:"servers"`             // The status of each node, by ID.
}

// AutopilotServer is the status of one node in [AutopilotState].
type AutopilotServer struct {
	ID         string `json:"id"`          // The ID of the node.
	Name       string `json:"name"`        // The same as `id`.
	Address    string `json:"address"`     // The address of the node's cluster port.
	NodeStatus string `json:"node_status"` // Either `alive`, or `failed` if the node is unreachable.
	NodeType   string `json:"node_type"`   // Either `voter` or `non-voter`.
	Status     string `json:"status"`      // The node's role: `leader`, `voter`, or `non-voter`.
	// The time since the node heard from a leader, such as `1.5s`. For an unreachable node, it is the time since its
	// last response.
	LastContact string    `json:"last_contact"`
	LastTerm    uint64    `json:"last_term"`    // The node's latest Raft term.
	LastIndex   uint64    `json:"last_index"`   // The index of the node's last Raft log entry.
	Healthy     bool      `json:"healthy"`      // Whether the node is reachable, is unsealed, and keeps up with the leader.
	StableSince time.Time `json:"stable_since"` // When the node's health last changed.
	Version     string    `json:"version"`      // The node's software version.

	// Why the node isn't healthy, such as that it is sealed, or which address can't be reached.
	Error string `json:"error,omitzero"`
}
