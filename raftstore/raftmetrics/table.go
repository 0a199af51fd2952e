package raftmetrics

import "strings"

const metricPrefix = "signet_raft_"

// Metric describes one of raft's metrics.
type Metric struct {
	key   string // raft's name for it, after "raft."
	name  string
	Type  string // Prometheus's type
	Label string // name of its only label, or ""
	Help  string
}

// Name returns the name that follows Prometheus's conventions.
func (m Metric) Name() string { return metricPrefix + m.name }

// LegacyName returns the name that go-metrics derives from raft's. Its times are milliseconds.
func (m Metric) LegacyName() string { return metricPrefix + strings.ReplaceAll(m.key, ".", "_") }

// All lists the metrics that raft and its log store emit.
func All() []Metric {
	return []Metric{
		{"apply", "proposals_total", "counter", "", "Raft log entries proposed on this node."},
		{"barrier", "barriers_total", "counter", "", "Raft barriers proposed on this node."},
		{"verify_leader", "leader_verifications_total", "counter", "", "Checks that this node is still the leader."},
		{"restore", "user_restores_total", "counter", "", "External snapshots restored through the Raft library."},
		{"state.candidate", "became_candidate_total", "counter", "", "Times this node became a candidate."},
		{"state.follower", "became_follower_total", "counter", "", "Times this node became a follower."},
		{"state.leader", "became_leader_total", "counter", "", "Times this node became the leader."},
		{"transition.heartbeat_timeout", "heartbeat_timeouts_total", "counter", "", "Times this node timed out waiting for the leader's heartbeat."},
		{"transition.leader_lease_timeout", "leader_lease_timeouts_total", "counter", "", "Times this node stepped down because it couldn't reach a quorum."},
		{"peers", "servers", "gauge", "", "Servers in the raft configuration, as last reported."},
		{"candidate.electSelf", "vote_request_seconds", "summary", "", "Round-trip time of a request for a vote."},
		{"candidate.preElectSelf", "pre_vote_request_seconds", "summary", "", "Round-trip time of a request for a pre-vote."},
		{"commitTime", "commit_seconds", "summary", "", "Time from dispatching an entry on the leader to its commit."},
		{"commitNumLogs", "last_commit_entries", "gauge", "", "Raft log entries in the last commit."},
		{"leader.dispatchLog", "dispatch_seconds", "summary", "", "Time for the leader to write a batch to its log."},
		{"leader.dispatchNumLogs", "last_dispatch_entries", "gauge", "", "Raft log entries in the leader's last batch."},
		{"leader.lastContact", "follower_contact_seconds", "summary", "", "Time since the leader heard from a follower, at each check of its lease."},
		{"leader.oldestLogAge", "oldest_entry_age_seconds", "gauge", "", "Age of the oldest entry in the log, as last measured while leading."},
		{"boltdb.getLog", "log_read_seconds", "summary", "", "Time to read an entry from disk."},
		{"boltdb.storeLogs", "log_write_seconds", "summary", "", "Time to write and sync a batch of Raft log entries."},
		{"boltdb.logBatchSize", "log_batch_bytes", "summary", "", "Size of each batch written to the Raft log."},
		{"boltdb.logsPerBatch", "log_batch_entries", "summary", "", "Entries in each batch written to the Raft log."},
		{"boltdb.writeCapacity", "log_write_entries_per_second", "summary", "", "Estimated maximum write rate of the Raft log."},
		{"compactLogs", "log_compaction_seconds", "summary", "", "Time to trim the log after a snapshot."},
		{"removeOldLogs", "log_removal_seconds", "summary", "", "Time to empty the log after a snapshot was installed."},
		{"fsm.apply", "entry_apply_seconds", "summary", "", "Time to apply an entry outside a batch."},
		{"fsm.applyBatch", "batch_apply_seconds", "summary", "", "Time to apply a batch to the state."},
		{"fsm.applyBatchNum", "batch_apply_entries", "summary", "", "Raft log entries in each batch applied to the state."},
		{"fsm.enqueue", "batch_enqueue_seconds", "summary", "", "Time to queue committed entries for the state machine."},
		{"fsm.store_config", "configuration_store_seconds", "summary", "", "Time to pass a configuration to the state machine."},
		{"fsm.snapshot", "state_capture_seconds", "summary", "", "Time to capture the state for a raft snapshot."},
		{"fsm.restore", "state_restore_seconds", "summary", "", "Time to restore the state from a raft snapshot."},
		{"fsm.lastRestoreDuration", "last_restore_seconds", "gauge", "", "Duration of the last restore from a raft snapshot."},
		{"restoreUserSnapshot", "user_restore_seconds", "summary", "", "Time to restore an external snapshot through the Raft library."},
		{"snapshot.create", "snapshot_create_seconds", "summary", "", "Time to create the file of a raft snapshot."},
		{"snapshot.persist", "snapshot_persist_seconds", "summary", "", "Time to write a raft snapshot."},
		{"snapshot.takeSnapshot", "snapshot_seconds", "summary", "", "Time for all steps of a raft snapshot."},
		{"replication.appendEntries.logs", "replicated_entries_total", "counter", "peer_id", "Raft log entries sent to a follower."},
		{"replication.appendEntries.rpc", "replication_seconds", "summary", "peer_id", "Round-trip time of AppendEntries to a follower."},
		{"replication.heartbeat", "heartbeat_seconds", "summary", "peer_id", "Round-trip time of a heartbeat to a follower."},
		{"replication.installSnapshot", "snapshot_send_seconds", "summary", "peer_id", "Time to install a snapshot on a follower."},
		{"rpc.appendEntries", "rpc_append_seconds", "summary", "", "Time to handle AppendEntries."},
		{"rpc.appendEntries.processLogs", "rpc_append_process_seconds", "summary", "", "Time in AppendEntries to pass on committed entries."},
		{"rpc.appendEntries.storeLogs", "rpc_append_store_seconds", "summary", "", "Time in AppendEntries to store new entries."},
		{"rpc.installSnapshot", "rpc_install_snapshot_seconds", "summary", "", "Time to handle InstallSnapshot."},
		{"rpc.processHeartbeat", "rpc_heartbeat_seconds", "summary", "", "Time to handle a heartbeat."},
		{"rpc.requestVote", "rpc_vote_seconds", "summary", "", "Time to handle a request for a vote or pre-vote."},
		{"net.getRPCType", "rpc_wait_seconds", "summary", "", "Time that a connection waited for its next RPC."},
		{"net.rpcDecode", "rpc_decode_seconds", "summary", "rpc_type", "Time to decode an RPC."},
		{"net.rpcEnqueue", "rpc_enqueue_seconds", "summary", "rpc_type", "Time to queue an RPC for raft."},
		{"net.rpcRespond", "rpc_respond_seconds", "summary", "rpc_type", "Time from queueing an RPC to its response."},
		{"thread.main.saturation", "main_saturation_ratio", "summary", "", "Fraction of the time that raft's main goroutine is busy."},
		{"thread.fsm.saturation", "fsm_saturation_ratio", "summary", "", "Fraction of the time that the state machine's goroutine is busy."},
	}
}
