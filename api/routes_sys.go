package api

// sealRoutes returns the routes for health, initialization, the seal and the barrier.
func (s *Server) sealRoutes() []*route {
	k := s.kms
	return []*route{
		{"GET", "sys/health", noBody, quick, public, vaultAPI, "sys/health",
			"Report this node's health, in both the body and the HTTP status.", handle(health)},
		{"HEAD", "sys/health", noBody, quick, public, vaultAPI, "sys/health",
			"Report this node's health in the HTTP status only.", handle(health)},
		{"GET", "sys/init", noBody, quick, public, vaultAPI, "sys/init-status",
			"Report whether the cluster is initialized.", handle(initStatus)},
		{"POST PUT", "sys/init", publicBody, making, public, vaultAPI, "sys/init",
			"Initialize the cluster. The shares and the root token are returned only once.", handle(initCluster)},
		{"GET", "sys/seal-status", noBody, quick, public, vaultAPI, "sys/seal-status",
			"Read the seal status and the unseal progress.", handle(sealStatus)},
		{"POST PUT", "sys/unseal", publicBody, making, public, vaultAPI, "sys/unseal",
			"Submit one unseal share, or reset the unseal progress.", handle(unseal)},
		{"POST PUT", "sys/verify-share", publicBody, quick, public, signetAPI, "sys/verify-share",
			"Check one share without using it.", handle(verifyShare)},
		{"POST PUT", "sys/seal", noBody, commit, always, vaultAPI, "sys/seal",
			"Seal this node, which drops all keys from memory. Needs sudo.", handle(sealNode)},
		{"GET", "sys/key-status", noBody, quick, token, vaultAPI, "sys/key-status",
			"Describe the barrier's active key version.", read(k.Sealing.KeyStatus)},
		{"POST PUT", "sys/rotate", noBody, commit, token, vaultAPI, "sys/rotate",
			"Rotate the barrier key. Needs sudo.", handle(rotateBarrierKey)},
		{"POST PUT", "sys/rotate/keyring", noBody, commit, token, vaultAPI, "sys/rotate",
			"Alias for sys/rotate.", handle(rotateBarrierKey)},
		{"GET", "sys/rotate/config", noBody, quick, token, vaultAPI, "sys/rotate/config",
			"Read the barrier key's automatic rotation settings.", read(k.Sealing.ReadRotation)},
		{"POST PUT", "sys/rotate/config", controlBody, commit, token, vaultAPI, "sys/rotate/config",
			"Change the barrier key's automatic rotation settings. Needs sudo.", update(k.Sealing.ConfigRotation)},
		{"POST PUT", "sys/migrate-seal", controlBody, making, token, signetAPI, "sys/migrate-seal",
			"Wrap the root key under the configured seals, or under none. Needs sudo.", handle(migrateSeal)},
	}
}

// monitoringRoutes returns the routes for the audit log and metrics.
func (s *Server) monitoringRoutes() []*route {
	k := s.kms
	return []*route{
		{"POST PUT", "sys/audit-rotate", noBody, commit, token, signetAPI, "sys/audit-rotate",
			"Close the active segment of this node's audit log. Needs sudo.", read(k.Sys.RotateAuditLog)},
		{"POST PUT", "sys/audit-hash", dataBody, quick, token, signetAPI, "sys/audit-hash",
			"Compute the keyed hashes that stand for a value in the audit log. Needs sudo.", write(k.AuditQuery.Hash)},
		{"GET", "sys/audit/search", noBody, quick, token, signetAPI, "sys/audit/search",
			"Search or follow the audit logs of all nodes. Needs sudo.", auditQuery(k.AuditQuery.Search)},
		{"GET", "sys/audit/count", noBody, quick, token, signetAPI, "sys/audit/count",
			"Count requests in the audit logs of all nodes. Needs sudo.", auditQuery(k.AuditQuery.Count)},
		{"GET", "sys/audit/inventory", noBody, quick, token, signetAPI, "sys/audit/inventory",
			"List keys, late rotations and root tokens for an audit report. Needs sudo.",
			auditQuery(k.AuditQuery.Inventory)},
		{"GET", "sys/audit", noBody, quick, token, vaultAPI, "sys/mounts",
			"List the audit devices. Needs sudo.", handle(listMounts)},
		{"POST PUT", "sys/audit/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/write",
			"On a development node, copy the audit log to the option file_path. Needs sudo. Other nodes refuse:" +
				" their configuration adds sinks.",
			updateNamed(k.Mounts.Enable)},
		{"DELETE", "sys/audit/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/delete",
			"Stop a development node's audit device. The audit log itself cannot be disabled.", handle(disableMount)},
		{"GET", "sys/metrics", noBody, quick, public, vaultAPI, "sys/metrics",
			"Read metrics in the Prometheus text format. Needs a token unless the node is sealed or metrics are" +
				" configured as public.",
			serveMetrics},
	}
}

// quotaRoutes returns the routes for rate limits.
func (s *Server) quotaRoutes() []*route {
	k := s.kms
	return []*route{
		{"GET", "sys/quotas/config", noBody, quick, token, vaultAPI, "sys/quotas/read",
			"Read the settings shared by all rate limits. Needs sudo.", read(k.Quota.ReadConfig)},
		{"POST PUT", "sys/quotas/config", controlBody, quick, token, vaultAPI, "sys/quotas/write",
			"Accept the current settings and refuse any change. Needs sudo.", update(k.Quota.WriteConfig)},
		{"LIST", "sys/quotas/rate-limit", noBody, quick, token, vaultAPI, "sys/quotas/list",
			"List the rate limits. Needs sudo.", list(k.Quota.List)},
		{"GET", "sys/quotas/rate-limit/{name}", noBody, quick, token, vaultAPI, "sys/quotas/read",
			"Describe a rate limit. Needs sudo.", readNamed(k.Quota.Read)},
		{"POST PUT", "sys/quotas/rate-limit/{name}", controlBody, commit, token, vaultAPI, "sys/quotas/write",
			"Write a rate limit. Needs sudo.", handle(writeQuota)},
		{"DELETE", "sys/quotas/rate-limit/{name}", noBody, commit, token, vaultAPI, "sys/quotas/delete",
			"Delete a rate limit. Needs sudo.", remove(k.Quota.Delete)},
	}
}
