package wire

import "time"

// AutopilotConfigRequest is the body of POST sys/storage/raft/autopilot/configuration, with the
// same fields as in Vault. It requires update and sudo. Absent fields are left unchanged.
type AutopilotConfigRequest struct {
	CleanupDeadServers             Bool     `json:"cleanup_dead_servers,omitzero"`
	DeadServerLastContactThreshold Duration `json:"dead_server_last_contact_threshold,omitzero"` // how long a node must be unreachable to count as dead; at least one minute
	LastContactThreshold           Duration `json:"last_contact_threshold,omitzero"`
	MaxTrailingLogs                Int      `json:"max_trailing_logs,omitzero"`
	MinQuorum                      Int      `json:"min_quorum,omitzero"` // minimum number of voters that cleanup must leave; at least 3 if cleanup_dead_servers is set
	ServerStabilizationTime        Duration `json:"server_stabilization_time,omitzero"`
}

// AutopilotConfig is the response data for GET sys/storage/raft/autopilot/configuration. As in
// Vault, durations are Go duration strings ("24h0m0s").
type AutopilotConfig struct {
	CleanupDeadServers             bool   `json:"cleanup_dead_servers"`
	DeadServerLastContactThreshold string `json:"dead_server_last_contact_threshold"`
	LastContactThreshold           string `json:"last_contact_threshold"`
	MaxTrailingLogs                uint64 `json:"max_trailing_logs"`
	MinQuorum                      uint64 `json:"min_quorum"`
	ServerStabilizationTime        string `json:"server_stabilization_time"`
}

// AutopilotState is the response data for GET sys/storage/raft/autopilot/state: the leader's view
// of the cluster. Autopilot can report a sealed node as healthy.
type AutopilotState struct {
	Healthy          bool                       `json:"healthy"`           // true if every node is healthy
	FailureTolerance int                        `json:"failure_tolerance"` // how many healthy voters can fail before writes stop
	Leader           string                     `json:"leader"`            // the leader's node ID
	Voters           []string                   `json:"voters"`
	NonVoters        []string                   `json:"non_voters,omitzero"`
	Servers          map[string]AutopilotServer `json:"servers"` // status by node ID
}

// AutopilotServer is the status of one node in [AutopilotState].
type AutopilotServer struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"` // the node ID, repeated
	Address     string    `json:"address"`
	NodeStatus  string    `json:"node_status"`  // "alive", or "failed" if unreachable
	NodeType    string    `json:"node_type"`    // "voter" or "non-voter"
	Status      string    `json:"status"`       // "leader", "voter" or "non-voter"
	LastContact string    `json:"last_contact"` // time since the node heard from a leader, as a Go duration. For an unreachable node, time since its last response
	LastTerm    uint64    `json:"last_term"`
	LastIndex   uint64    `json:"last_index"`
	Healthy     bool      `json:"healthy"`
	StableSince time.Time `json:"stable_since"` // when the node's health last changed
	Version     string    `json:"version"`

	// Error says why the node does not respond or gets no lease from the leader, and names the address that cannot be reached.
	Error string `json:"error,omitzero"`
}
