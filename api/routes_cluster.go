package api

// memberRoutes returns the routes for cluster membership and autopilot.
func (s *Server) memberRoutes() []*route {
	k := s.kms
	return []*route{
		{"GET", "sys/leader", noBody, quick, public, vaultAPI, "sys/leader",
			"Report the current leader.", handle(leader)},
		{"GET", "sys/ha-status", noBody, quick, token, vaultAPI, "sys/ha-status",
			"List the cluster's nodes in Vault's format.", handle(haStatus)},
		{"POST PUT", "sys/step-down", controlBody, commit, token, vaultAPI, "sys/step-down",
			"Transfer leadership to another node. Needs sudo.", update(k.Members.TransferLeadership)},
		{"GET", "sys/storage/raft/configuration", noBody, quick, token, vaultAPI, "sys/storage/raft/configuration",
			"List the cluster's nodes and their status.", handle(raftConfiguration)},
		{"POST PUT", "sys/storage/raft/join", publicBody, making, public, vaultAPI, "sys/storage/raft/join",
			"Join this node to a cluster.", handle(joinCluster)},
		{"POST PUT", "sys/storage/raft/admit", publicBody, commit, public, signetAPI, "sys/storage/raft/admit",
			"Admit a node that has a join token.", admit},
		{"POST PUT", "sys/storage/raft/join-token", controlBody, commit, token, signetAPI,
			"sys/storage/raft/join-token", "Create a token that lets one node join. Needs sudo.",
			write(k.Members.CreateJoinToken)},
		{"POST PUT", "sys/storage/raft/standing-join-token", controlBody, commit, token, signetAPI,
			"sys/storage/raft/standing-join-token", "Create a token with which listed nodes join, and replace their silent predecessors. Needs sudo.",
			write(k.Members.CreateStandingJoinToken)},
		{"LIST", "sys/storage/raft/join-token", noBody, quick, token, signetAPI, "sys/storage/raft/join-token/list",
			"List unexpired join tokens, without their secrets. Needs sudo.", read(k.Members.JoinTokens)},
		{"DELETE", "sys/storage/raft/join-token/{name}", noBody, commit, token, signetAPI,
			"sys/storage/raft/join-token/delete", "Revoke a join token. Needs sudo.",
			remove(k.Members.DeleteJoinToken)},
		{"GET", "sys/storage/raft/autopilot/state", noBody, quick, token, vaultAPI, "sys/storage/raft/autopilot/state",
			"Report the health of each node as the leader sees it.", handle(autopilotState)},
		{"GET", "sys/storage/raft/autopilot/configuration", noBody, quick, token, vaultAPI,
			"sys/storage/raft/autopilot/configuration", "Read the autopilot settings.", read(k.Members.ReadAutopilot)},
		{"POST PUT", "sys/storage/raft/autopilot/configuration", controlBody, commit, token, vaultAPI,
			"sys/storage/raft/autopilot/configuration", "Change the autopilot settings. Needs sudo.",
			update(k.Members.ConfigAutopilot)},
		{"POST PUT", "sys/storage/raft/remove-peer", controlBody, commit, token, vaultAPI,
			"sys/storage/raft/remove-peer", "Remove a node from the cluster. Needs sudo.",
			update(k.Members.RemoveMember)},
		{"POST PUT", "sys/storage/raft/promote", controlBody, commit, token, vaultAPI, "sys/storage/raft/promote",
			"Promote a replica to a voter. Needs sudo.", update(k.Members.PromoteMember)},
		{"POST PUT", "sys/storage/raft/demote", controlBody, commit, token, vaultAPI, "sys/storage/raft/demote",
			"Demote a voter to a replica. Needs sudo.", update(k.Members.DemoteMember)},
	}
}

// backupRoutes returns the routes for backup and restore.
func (s *Server) backupRoutes() []*route {
	k := s.kms
	return []*route{
		{"GET", "sys/storage/raft/snapshot", noBody, streaming, token, vaultAPI, "sys/storage/raft/snapshot",
			"Download a full, encrypted backup.", saveSnapshot},
		{"GET", "sys/storage/raft/snapshots", noBody, quick, token, signetAPI, "sys/storage/raft/snapshots",
			"List the scheduled backups of all nodes, their failures and the next attempt.",
			handle(scheduledSnapshots)},
		{"GET", "sys/storage/raft/restored", noBody, quick, token, signetAPI, "sys/storage/raft/restored",
			"List the keys that must be re-enabled after a disaster-recovery restore. Needs sudo.",
			read(k.Snapshot.RestoredKeys)},
		{"POST PUT", "sys/storage/raft/restored/enable", controlBody, commit, token, signetAPI,
			"sys/storage/raft/restored/enable",
			"Re-enable the versions of a key that a disaster-recovery restore suspended. Needs sudo.",
			write(k.Snapshot.EnableRestored)},
		{"GET", "sys/storage/raft/tombstones", noBody, streaming, token, signetAPI, "sys/storage/raft/tombstones",
			"Download the tombstones, which identify the records a restore must not bring back. Needs sudo.",
			saveTombstones},
		{"POST PUT", "sys/storage/raft/snapshot", noBody, streaming, token, vaultAPI, "sys/storage/raft/restore",
			"Restore a backup of this cluster, or preview the changes with ?dry_run=true. Needs sudo.",
			restoreSnapshot(false)},
		{"POST PUT", "sys/storage/raft/snapshot-force", noBody, streaming, token, vaultAPI, "sys/storage/raft/restore",
			"Restore a backup even if it predates an earlier restore. Needs sudo.", restoreSnapshot(true)},
		{"GET", "sys/storage/raft/snapshot-status", noBody, quick, token, signetAPI, "sys/storage/raft/snapshot-status",
			"Report the number of past restores and the progress of the current one.", read(k.Snapshot.RestoreStatus)},
		{"POST PUT", "sys/storage/raft/snapshot-verify", noBody, streaming, token, signetAPI,
			"sys/storage/raft/snapshot-verify", "Decrypt and verify a backup, and summarize its contents. Needs sudo.",
			verifySnapshot},
	}
}
