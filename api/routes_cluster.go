package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// memberRoutes returns the routes for cluster membership and autopilot.
func memberRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "GET", pattern: "sys/leader", action: "sys/leader", auth: public, vault: true,
			doc: "Report the current leader.", serve: handle(leader)},
		{methods: "GET", pattern: "sys/ha-status", action: "sys/ha-status", vault: true,
			doc: "List the cluster's nodes in Vault's format.", serve: handle(haStatus)},
		{methods: "POST PUT", pattern: "sys/step-down", action: "sys/step-down", vault: true,
			doc: "Transfer leadership to another node. Needs sudo.", serve: update(k.Members.TransferLeadership)},
		{methods: "GET", pattern: "sys/storage/raft/configuration", action: "sys/storage/raft/configuration",
			vault: true,
			doc:   "List the cluster's nodes and their status.", serve: handleQuery(raftConfiguration)},
		{methods: "POST PUT", pattern: "sys/storage/raft/join", action: "sys/storage/raft/join",
			auth: public, vault: true, timeout: making,
			doc: "Join this node to a cluster.", serve: handle(joinCluster)},
		{methods: "POST PUT", pattern: "sys/storage/raft/admit", action: "sys/storage/raft/admit", auth: public,
			doc: "Admit a node that has a join token.", serve: handle(admitNode).after(refuseIfSealed)},
		{methods: "POST PUT", pattern: "sys/storage/raft/join-token", action: "sys/storage/raft/join-token",
			doc: "Create a token that lets one node join. Needs sudo.", serve: write(k.Members.CreateJoinToken)},
		{methods: "POST PUT", pattern: "sys/storage/raft/standing-join-token", action: "sys/storage/raft/standing-join-token",
			doc:   "Create a token with which listed nodes join, and replace their silent predecessors. Needs sudo.",
			serve: write(k.Members.CreateStandingJoinToken)},
		{methods: "LIST", pattern: "sys/storage/raft/join-token", action: "sys/storage/raft/join-token/list",
			doc:   "List unexpired join tokens, without their secrets. Needs sudo.",
			serve: read(k.Members.JoinTokens)},
		{methods: "DELETE", pattern: "sys/storage/raft/join-token/{name}", action: "sys/storage/raft/join-token/delete",
			doc: "Revoke a join token. Needs sudo.", serve: remove(k.Members.DeleteJoinToken)},
		{methods: "GET", pattern: "sys/storage/raft/autopilot/state", action: "sys/storage/raft/autopilot/state",
			vault: true,
			doc:   "Report the health of each node as the leader sees it.", serve: fetch(k.Members.AutopilotState)},
		{methods: "GET", pattern: "sys/storage/raft/autopilot/configuration", action: "sys/storage/raft/autopilot/configuration",
			vault: true,
			doc:   "Read the autopilot settings.", serve: read(k.Members.ReadAutopilot)},
		{methods: "POST PUT", pattern: "sys/storage/raft/autopilot/configuration", action: "sys/storage/raft/autopilot/configuration",
			vault: true,
			doc:   "Change the autopilot settings. Needs sudo.", serve: update(k.Members.ConfigAutopilot)},
		{methods: "POST PUT", pattern: "sys/storage/raft/remove-peer", action: "sys/storage/raft/remove-peer",
			vault: true,
			doc:   "Remove a node from the cluster. Needs sudo.", serve: update(k.Members.RemoveMember)},
		{methods: "POST PUT", pattern: "sys/storage/raft/promote", action: "sys/storage/raft/promote", vault: true,
			doc: "Promote a replica to a voter. Needs sudo.", serve: update(k.Members.PromoteMember)},
		{methods: "POST PUT", pattern: "sys/storage/raft/demote", action: "sys/storage/raft/demote", vault: true,
			doc: "Demote a voter to a replica. Needs sudo.", serve: update(k.Members.DemoteMember)},
	}
}

// backupRoutes returns the routes for backup and restore.
func backupRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "GET", pattern: "sys/storage/raft/snapshot", action: "sys/storage/raft/snapshot",
			vault: true, timeout: streaming,
			doc: "Download a full, encrypted backup.", serve: direct(saveSnapshot, rawResponse(mediaBackup))},
		{methods: "GET", pattern: "sys/storage/raft/snapshots", action: "sys/storage/raft/snapshots",
			doc:   "List the scheduled backups of all nodes, their failures and the next attempt.",
			serve: fetch(k.Snapshot.Scheduled)},
		{methods: "GET", pattern: "sys/storage/raft/restored", action: "sys/storage/raft/restored",
			doc:   "List the keys that must be re-enabled after a disaster-recovery restore. Needs sudo.",
			serve: read(k.Snapshot.RestoredKeys)},
		{methods: "POST PUT", pattern: "sys/storage/raft/restored/enable", action: "sys/storage/raft/restored/enable",
			doc:   "Re-enable the versions of a key that a disaster-recovery restore suspended. Needs sudo.",
			serve: write(k.Snapshot.EnableRestored)},
		{methods: "GET", pattern: "sys/storage/raft/tombstones", action: "sys/storage/raft/tombstones",
			timeout: streaming,
			doc:     "Download the tombstones, which identify the records a restore must not bring back. Needs sudo.",
			serve:   direct(saveTombstones, rawResponse("application/jsonl"))},
		{methods: "POST PUT", pattern: "sys/storage/raft/snapshot", action: "sys/storage/raft/restore",
			vault: true, body: noBody, timeout: streaming,
			doc:   "Restore a backup of this cluster, or preview the changes with ?dry_run=true. Needs sudo.",
			serve: restoreSnapshot(false)},
		{methods: "POST PUT", pattern: "sys/storage/raft/snapshot-force", action: "sys/storage/raft/restore",
			vault: true, body: noBody, timeout: streaming,
			doc:   "Restore a backup even if it predates an earlier restore. Needs sudo.",
			serve: restoreSnapshot(true)},
		{methods: "GET", pattern: "sys/storage/raft/snapshot-status", action: "sys/storage/raft/snapshot-status",
			doc:   "Report the number of past restores and the progress of the current one.",
			serve: read(k.Snapshot.RestoreStatus)},
		{methods: "POST PUT", pattern: "sys/storage/raft/snapshot-verify", action: "sys/storage/raft/snapshot-verify",
			body: noBody, timeout: streaming,
			doc:   "Decrypt and verify a backup, and summarize its contents. Needs sudo.",
			serve: direct(verifySnapshot, responseOf[wire.SnapshotReport]()).withBody(mediaBackup, nil)},
	}
}
