package api

import "github.com/signet-kms/signet/kms"

// sealRoutes returns the routes for initialization, the seal, and the barrier.
func sealRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "GET", pattern: "sys/init", action: "sys/init-status", auth: public, vault: true,
			doc: "Report whether the cluster is initialized.", serve: handle(initStatus)},
		{methods: "POST PUT", pattern: "sys/init", action: "sys/init",
			auth: public, vault: true, timeout: making,
			doc:   "Initialize the cluster. The shares and the root token are returned only once.",
			serve: handle(initCluster)},
		{methods: "GET", pattern: "sys/seal-status", action: "sys/seal-status", auth: public, vault: true,
			doc: "Read the seal status and the unseal progress.", serve: handle(sealStatus)},
		{methods: "POST PUT", pattern: "sys/unseal", action: "sys/unseal",
			auth: public, vault: true, timeout: making,
			doc: "Submit one unseal share, or reset the unseal progress.", serve: handle(unseal)},
		{methods: "POST PUT", pattern: "sys/verify-share", action: "sys/verify-share",
			auth: public, timeout: quick,
			doc: "Check one share without using it.", serve: handle(verifyShare)},
		{methods: "POST PUT", pattern: "sys/seal", action: "sys/seal",
			auth: always, vault: true, body: noBody,
			doc: "Seal this node, which drops all keys from memory. Needs sudo.", serve: handle(sealNode)},
		{methods: "GET", pattern: "sys/key-status", action: "sys/key-status", vault: true,
			doc: "Describe the barrier's active key version.", serve: read(k.Sealing.KeyStatus)},
		{methods: "POST PUT", pattern: "sys/rotate", action: "sys/rotate", vault: true, body: noBody,
			doc: "Rotate the barrier key. Needs sudo.", serve: handle(rotateBarrierKey)},
		{methods: "POST PUT", pattern: "sys/rotate/keyring", action: "sys/rotate", vault: true, body: noBody,
			doc: "Alias for sys/rotate.", serve: handle(rotateBarrierKey)},
		{methods: "GET", pattern: "sys/rotate/config", action: "sys/rotate/config", vault: true,
			doc: "Read the barrier key's automatic rotation settings.", serve: read(k.Sealing.ReadRotation)},
		{methods: "POST PUT", pattern: "sys/rotate/config", action: "sys/rotate/config", vault: true,
			doc:   "Change the barrier key's automatic rotation settings. Needs sudo.",
			serve: update(k.Sealing.ConfigRotation)},
		{methods: "POST PUT", pattern: "sys/migrate-seal", action: "sys/migrate-seal", timeout: making,
			doc:   "Wrap the root key under the configured seals, or under none. Needs sudo.",
			serve: handle(migrateSeal)},
	}
}

// auditRoutes returns the routes that search the audit logs, and those for audit devices.
func auditRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "sys/audit-rotate", action: "sys/audit-rotate", body: noBody,
			doc:   "Close the active segment of this node's audit log. Needs sudo.",
			serve: read(k.Sys.RotateAuditLog)},
		{methods: "POST PUT", pattern: "sys/audit-hash", action: "sys/audit-hash",
			body: dataBody, timeout: quick,
			doc:   "Compute the keyed hashes that stand for a value in the audit log. Needs sudo.",
			serve: write(k.AuditQuery.Hash)},
		{methods: "GET", pattern: "sys/audit/search", action: "sys/audit/search",
			doc:   "Search or follow the audit logs of all nodes. Needs sudo.",
			serve: auditQuery(k.AuditQuery.Search)},
		{methods: "GET", pattern: "sys/audit/count", action: "sys/audit/count",
			doc:   "Count requests in the audit logs of all nodes. Needs sudo.",
			serve: auditQuery(k.AuditQuery.Count)},
		{methods: "GET", pattern: "sys/audit/inventory", action: "sys/audit/inventory",
			doc:   "List keys, late rotations and root tokens for an audit report. Needs sudo.",
			serve: auditQuery(k.AuditQuery.Inventory)},
		{methods: "GET", pattern: "sys/audit", action: "sys/mounts", vault: true,
			doc: "List the audit devices. Needs sudo.", serve: handle(listMounts)},
		{methods: "POST PUT", pattern: "sys/audit/{name}", action: "sys/mounts/write", vault: true,
			doc: "On a development node, copy the audit log to the option file_path. Needs sudo. Other nodes refuse: " +
				"their configuration adds sinks.",
			serve: updateNamed(k.Mounts.Enable)},
		{methods: "DELETE", pattern: "sys/audit/{name}", action: "sys/mounts/delete",
			vault: true, body: controlBody,
			doc:   "Stop a development node's audit device. The audit log itself cannot be disabled.",
			serve: handleQuery(disableMount)},
	}
}

// quotaRoutes returns the routes for rate limits.
func quotaRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "GET", pattern: "sys/quotas/config", action: "sys/quotas/read", vault: true,
			doc: "Read the settings shared by all rate limits. Needs sudo.", serve: read(k.Quota.ReadConfig)},
		{methods: "POST PUT", pattern: "sys/quotas/config", action: "sys/quotas/write",
			vault: true, timeout: quick,
			doc:   "Accept the current settings and refuse any change. Needs sudo.",
			serve: update(k.Quota.WriteConfig)},
		{methods: "LIST", pattern: "sys/quotas/rate-limit", action: "sys/quotas/list", vault: true,
			doc: "List the rate limits. Needs sudo.", serve: list(k.Quota.List)},
		{methods: "GET", pattern: "sys/quotas/rate-limit/{name}", action: "sys/quotas/read", vault: true,
			doc: "Describe a rate limit. Needs sudo.", serve: readNamed(k.Quota.Read)},
		{methods: "POST PUT", pattern: "sys/quotas/rate-limit/{name}", action: "sys/quotas/write", vault: true,
			doc: "Write a rate limit. Needs sudo.", serve: handle(writeQuota)},
		{methods: "DELETE", pattern: "sys/quotas/rate-limit/{name}", action: "sys/quotas/delete", vault: true,
			doc: "Delete a rate limit. Needs sudo.", serve: remove(k.Quota.Delete)},
	}
}

// monitoringRoutes returns the routes for health checks and metrics.
func monitoringRoutes() []*route {
	return []*route{
		{methods: "GET", pattern: "sys/health", action: "sys/health", auth: public, vault: true,
			doc: "Report this node's health, in both the body and the HTTP status.", serve: handleQuery(health)},
		{methods: "HEAD", pattern: "sys/health", action: "sys/health", auth: public, vault: true,
			doc: "Report this node's health in the HTTP status only.", serve: handleQuery(health)},
		{methods: "GET", pattern: "sys/metrics", action: "sys/metrics", auth: public, vault: true,
			doc: "Read metrics in the Prometheus text format. Needs a token unless the node is sealed or metrics are " +
				"configured as public.",
			serve: metricsHandler()},
		{methods: "GET", pattern: "/metrics", action: "sys/metrics", auth: public,
			doc:   "The same as `sys/metrics`, at the path that Prometheus scrapes by default.",
			serve: metricsHandler()},
	}
}
