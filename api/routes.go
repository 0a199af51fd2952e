package api

import (
	"time"
)

// authKind specifies how a route authenticates its caller.
type authKind string

const (
	public authKind = "public" // no authentication
	token  authKind = "token"  // a valid token is required; the operation itself checks the policies
	always authKind = "always" // a valid token is required; the route works even if the audit log fails
	client authKind = "client" // a valid token or application credentials; errors use the OAuth format
	oauth  authKind = "oauth"  // like client, but an issuer's OAuth clients are accepted too; see authenticateOAuth

	gateway authKind = "gateway" // the token must be in X-Vault-Token; Authorization has the end user's JWT
	shares  authKind = "shares"  // a token is required, except at the node itself; see authenticateHolder
)

// route is one row of the route table.
type route struct {
	methods string        // HTTP methods, separated by spaces; LIST also matches GET ?list=true
	pattern string        // path below /v1/, with {variables}
	body    int64         // size limit of the request body, in bytes
	timeout time.Duration // timeout of the request's context
	auth    authKind
	own     bool   // true (signetAPI) if only Signet has this route, false (vaultAPI) if Vault does too
	action  string // operation name for metrics, and for auditing a request whose body is refused
	doc     string // description of the route in docs/api.md
	serve   handler
}

// handler serves a routed, authenticated request. On success it writes the response itself. On
// failure it returns the error, and its caller writes the error response.
type handler func(rq *request) error

// Values of route.own.
const (
	signetAPI = true  // Vault has no such path: unknown fields are refused
	vaultAPI  = false // compatible with Vault: unknown fields are ignored, with a warning
)

// noBody is the body limit for routes that take no body. Routes that stream their body also use it.
const noBody = 0

const (
	quick  = 10 * time.Second // timeout for requests that are served from memory
	commit = 15 * time.Second // timeout for requests that wait for a raft commit
	making = 45 * time.Second // timeout for requests that generate keys or set up the cluster

	streaming = 2 * time.Hour // timeout for uploads and downloads of unlimited size; see also streamIdleTimeout
)

// routes returns every endpoint below /v1/. If several patterns match a path, the first one wins.
// The columns are:
//
//	methods, pattern, body limit, timeout, authentication, API, action, documentation, handler
//
// Many handlers are service methods wrapped in an adapter from adapters.go, such as
// read(k.Sealing.KeyStatus). The others are functions of this package.
func (s *Server) routes() []*route {
	k := s.kms
	return append(s.ceremonyRoutes(), []*route{
		// JWTs. These routes must come before the transit routes, where {mount} would also match
		// "jwt".
		{"POST PUT", "jwt/sign/{issuer}/{profile}", dataBody, quick, token, signetAPI, "jwt/sign", "Issue a JWT, or a batch of JWTs.", handle(signJWT)},
		{"POST PUT", "jwt/verify/{issuer}", dataBody, quick, token, signetAPI, "jwt/verify", "Verify a JWT, or a batch of JWTs.", handle(verifyJWT)},
		{"POST PUT", "jwt/decrypt/{issuer}", dataBody, quick, token, signetAPI, "jwt/decrypt", "Decrypt a nested JWT and verify the signed token inside it.", handle(decryptJWT)},
		{"GET HEAD POST", "jwt/authorize/{issuer}", noBody, quick, gateway, signetAPI, "jwt/authorize", "Authorize an end user's request for a gateway. The HTTP status is the decision.", authorizeJWT},
		{"POST", "jwt/introspect/{issuer}", formBody, quick, client, signetAPI, "jwt/introspect", "Report whether a JWT is active, and return its claims (RFC 7662).", introspectJWT},
		{"POST", "jwt/revocation/{issuer}", formBody, commit, client, signetAPI, "jwt/revocation", "Revoke a JWT as the client it was issued to (RFC 7009).", revocationJWT},
		{"POST PUT", "jwt/revoke/{issuer}", dataBody, commit, token, signetAPI, "jwt/revoke", "Revoke individual tokens, a user's grant to a client, or the tokens of a subject or an application.", handle(revokeJWT)},
		{"POST PUT", "jwt/grant/{issuer}/{profile}", controlBody, commit, token, signetAPI, "jwt/grant", "Record a user's login and consent, and return an authorization code or the tokens.", handle(consent)},
		{"POST PUT", "jwt/grant/{issuer}", controlBody, commit, token, signetAPI, "jwt/grant/replace", "Replace the scope and the rights of a user's grant.", handle(replaceGrant)},
		{"POST PUT", "jwt/grants/{issuer}", controlBody, quick, token, signetAPI, "jwt/grants", "List a user's grants.", handle(listGrants)},

		// Transit: cryptographic operations.
		{"POST PUT", "{mount}/sign/{name}", dataBody, quick, token, vaultAPI, "transit/sign", "Sign input with a key.", handle(sign)},
		{"POST PUT", "{mount}/verify/{name}", dataBody, quick, token, vaultAPI, "transit/verify", "Verify a signature.", handle(verify)},
		{"POST PUT", "{mount}/encrypt/{name}", dataBody, quick, token, vaultAPI, "transit/encrypt", "Encrypt plaintext with a key. If config/keys allows it, a caller with create can make a missing key.", handle(encrypt)},
		{"POST PUT", "{mount}/decrypt/{name}", dataBody, quick, token, vaultAPI, "transit/decrypt", "Decrypt ciphertext.", handle(decrypt)},
		{"POST PUT", "{mount}/sign/{name}/{hash}", dataBody, quick, token, vaultAPI, "transit/sign", "Sign input with a key and the hash named in the path.", handle(sign)},
		{"POST PUT", "{mount}/verify/{name}/{hash}", dataBody, quick, token, vaultAPI, "transit/verify", "Verify a signature with the hash named in the path.", handle(verify)},
		{"POST PUT", "{mount}/hmac/{name}", dataBody, quick, token, vaultAPI, "transit/hmac", "Compute an HMAC with a key of any type.", handle(hmac)},
		{"POST PUT", "{mount}/hmac/{name}/{hash}", dataBody, quick, token, vaultAPI, "transit/hmac", "Compute an HMAC with the hash named in the path.", handle(hmac)},
		{"POST PUT", "{mount}/rewrap/{name}", dataBody, quick, token, vaultAPI, "transit/rewrap", "Re-encrypt a ciphertext without revealing the plaintext.", handle(rewrap)},
		{"POST PUT", "{mount}/datakey/plaintext/{name}", controlBody, quick, token, vaultAPI, "transit/datakey", "Generate a data key and return it both encrypted and in plaintext.", handle(dataKeyPlaintext)},
		{"POST PUT", "{mount}/datakey/wrapped/{name}", controlBody, quick, token, vaultAPI, "transit/datakey", "Generate a data key and return it encrypted only.", handle(dataKeyWrapped)},

		// Health, initialization, the seal and the encryption barrier.
		{"GET", "sys/health", noBody, quick, public, vaultAPI, "sys/health", "Report this node's health, in both the body and the HTTP status.", handle(health)},
		{"HEAD", "sys/health", noBody, quick, public, vaultAPI, "sys/health", "Report this node's health in the HTTP status only.", handle(health)},
		{"GET", "sys/init", noBody, quick, public, vaultAPI, "sys/init-status", "Report whether the cluster is initialized.", handle(initStatus)},
		{"POST PUT", "sys/init", publicBody, making, public, vaultAPI, "sys/init", "Initialize the cluster. The shares and the root token are returned only once.", handle(initCluster)},
		{"GET", "sys/seal-status", noBody, quick, public, vaultAPI, "sys/seal-status", "Read the seal status and the unseal progress.", handle(sealStatus)},
		{"POST PUT", "sys/unseal", publicBody, making, public, vaultAPI, "sys/unseal", "Submit one unseal share, or reset the unseal progress.", handle(unseal)},
		{"POST PUT", "sys/verify-share", publicBody, quick, public, signetAPI, "sys/verify-share", "Check one share without using it.", handle(verifyShare)},
		{"POST PUT", "sys/seal", noBody, commit, always, vaultAPI, "sys/seal", "Seal this node, which drops all keys from memory. Needs sudo.", handle(sealNode)},
		{"GET", "sys/key-status", noBody, quick, token, vaultAPI, "sys/key-status", "Describe the barrier's active key version.", read(k.Sealing.KeyStatus)},
		{"POST PUT", "sys/rotate", noBody, commit, token, vaultAPI, "sys/rotate", "Rotate the barrier key. Needs sudo.", handle(rotateBarrierKey)},
		{"POST PUT", "sys/rotate/keyring", noBody, commit, token, vaultAPI, "sys/rotate", "Alias for sys/rotate.", handle(rotateBarrierKey)},
		{"GET", "sys/rotate/config", noBody, quick, token, vaultAPI, "sys/rotate/config", "Read the barrier key's automatic rotation settings.", read(k.Sealing.ReadRotation)},
		{"POST PUT", "sys/rotate/config", controlBody, commit, token, vaultAPI, "sys/rotate/config", "Change the barrier key's automatic rotation settings. Needs sudo.", update(k.Sealing.ConfigRotation)},
		{"POST PUT", "sys/migrate-seal", controlBody, making, token, signetAPI, "sys/migrate-seal", "Wrap the root key under the configured seals, or under none. Needs sudo.", handle(migrateSeal)},

		// Cluster membership and autopilot.
		{"GET", "sys/leader", noBody, quick, public, vaultAPI, "sys/leader", "Report the current leader.", handle(leader)},
		{"GET", "sys/ha-status", noBody, quick, token, vaultAPI, "sys/ha-status", "List the cluster's nodes in Vault's format.", handle(haStatus)},
		{"POST PUT", "sys/step-down", controlBody, commit, token, vaultAPI, "sys/step-down", "Transfer leadership to another node. Needs sudo.", update(k.Members.TransferLeadership)},
		{"GET", "sys/storage/raft/configuration", noBody, quick, token, vaultAPI, "sys/storage/raft/configuration", "List the cluster's nodes and their status.", handle(raftConfiguration)},
		{"POST PUT", "sys/storage/raft/join", publicBody, making, public, vaultAPI, "sys/storage/raft/join", "Join this node to a cluster.", handle(joinCluster)},
		{"POST PUT", "sys/storage/raft/admit", publicBody, commit, public, signetAPI, "sys/storage/raft/admit", "Admit a node that has a join token.", admit},
		{"POST PUT", "sys/storage/raft/join-token", controlBody, commit, token, signetAPI, "sys/storage/raft/join-token", "Create a token that lets one node join. Needs sudo.", write(k.Members.CreateJoinToken)},
		{"LIST", "sys/storage/raft/join-token", noBody, quick, token, signetAPI, "sys/storage/raft/join-token/list", "List unexpired join tokens, without their secrets. Needs sudo.", read(k.Members.JoinTokens)},
		{"DELETE", "sys/storage/raft/join-token/{name}", noBody, commit, token, signetAPI, "sys/storage/raft/join-token/delete", "Revoke a join token. Needs sudo.", remove(k.Members.DeleteJoinToken)},
		{"GET", "sys/storage/raft/autopilot/state", noBody, quick, token, vaultAPI, "sys/storage/raft/autopilot/state", "Report the health of each node as the leader sees it.", handle(autopilotState)},
		{"GET", "sys/storage/raft/autopilot/configuration", noBody, quick, token, vaultAPI, "sys/storage/raft/autopilot/configuration", "Read the autopilot settings.", read(k.Members.ReadAutopilot)},
		{"POST PUT", "sys/storage/raft/autopilot/configuration", controlBody, commit, token, vaultAPI, "sys/storage/raft/autopilot/configuration", "Change the autopilot settings. Needs sudo.", update(k.Members.ConfigAutopilot)},
		{"POST PUT", "sys/storage/raft/remove-peer", controlBody, commit, token, vaultAPI, "sys/storage/raft/remove-peer", "Remove a node from the cluster. Needs sudo.", update(k.Members.RemoveMember)},
		{"POST PUT", "sys/storage/raft/promote", controlBody, commit, token, vaultAPI, "sys/storage/raft/promote", "Promote a replica to a voter. Needs sudo.", update(k.Members.PromoteMember)},
		{"POST PUT", "sys/storage/raft/demote", controlBody, commit, token, vaultAPI, "sys/storage/raft/demote", "Demote a voter to a replica. Needs sudo.", update(k.Members.DemoteMember)},

		// Backup and restore.
		{"GET", "sys/storage/raft/snapshot", noBody, streaming, token, vaultAPI, "sys/storage/raft/snapshot", "Download a full, encrypted backup.", saveSnapshot},
		{"GET", "sys/storage/raft/snapshots", noBody, quick, token, signetAPI, "sys/storage/raft/snapshots", "List the scheduled backups of all nodes, their failures and the next attempt.", handle(scheduledSnapshots)},
		{"GET", "sys/storage/raft/restored", noBody, quick, token, signetAPI, "sys/storage/raft/restored", "List the keys that must be re-enabled after a disaster-recovery restore. Needs sudo.", read(k.Snapshot.RestoredKeys)},
		{"POST PUT", "sys/storage/raft/restored/enable", controlBody, commit, token, signetAPI, "sys/storage/raft/restored/enable", "Re-enable the versions of a key that a disaster-recovery restore suspended. Needs sudo.", write(k.Snapshot.EnableRestored)},
		{"GET", "sys/storage/raft/tombstones", noBody, streaming, token, signetAPI, "sys/storage/raft/tombstones", "Download the tombstones, which identify the records a restore must not bring back. Needs sudo.", saveTombstones},
		{"POST PUT", "sys/storage/raft/snapshot", noBody, streaming, token, vaultAPI, "sys/storage/raft/restore", "Restore a backup of this cluster, or preview the changes with ?dry_run=true. Needs sudo.", restoreSnapshot(false)},
		{"POST PUT", "sys/storage/raft/snapshot-force", noBody, streaming, token, vaultAPI, "sys/storage/raft/restore", "Restore a backup even if it predates an earlier restore. Needs sudo.", restoreSnapshot(true)},
		{"GET", "sys/storage/raft/snapshot-status", noBody, quick, token, signetAPI, "sys/storage/raft/snapshot-status", "Report the number of past restores and the progress of the current one.", read(k.Snapshot.RestoreStatus)},
		{"POST PUT", "sys/storage/raft/snapshot-verify", noBody, streaming, token, signetAPI, "sys/storage/raft/snapshot-verify", "Decrypt and verify a backup, and summarize its contents. Needs sudo.", verifySnapshot},

		// Mounts, the audit log and metrics.
		{"GET", "sys/mounts", noBody, quick, token, vaultAPI, "sys/mounts", "List the mounted engines.", handle(listMounts)},
		{"GET", "sys/mounts/{name}", noBody, quick, token, vaultAPI, "sys/mounts", "Describe a mounted engine. Its name may contain slashes.", readNamed(k.Mounts.Read)},
		{"POST PUT", "sys/mounts/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/write", "Enable a transit engine.", updateNamed(k.Mounts.Enable)},
		{"DELETE", "sys/mounts/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/delete", "Disable a transit engine. Its keys are destroyed after the grace period.", handle(disableMount)},
		{"GET", "sys/mounts/{name}/tune", noBody, quick, token, vaultAPI, "sys/mounts", "Read the settings of an engine, or of an auth method named auth/PATH.", readNamed(k.Mounts.ReadTune)},
		{"POST PUT", "sys/mounts/{name}/tune", controlBody, commit, token, vaultAPI, "sys/mounts/write", "Change the settings of an engine, or of an auth method named auth/PATH.", updateNamed(k.Mounts.Tune)},
		{"POST PUT", "sys/remount", controlBody, commit, token, vaultAPI, "sys/mounts/move", "Move an engine or an auth method to another path. Needs sudo.", write(k.Mounts.Move)},
		{"GET", "sys/remount/status/{name}", noBody, quick, token, vaultAPI, "sys/mounts", "Describe the latest move of a mount, which is always complete.", readNamed(k.Mounts.MoveStatus)},
		{"GET", "sys/deleted-mounts", noBody, quick, token, signetAPI, "sys/mounts", "List the disabled engines whose keys are not destroyed yet.", read(k.Mounts.Deleted)},
		{"POST PUT", "sys/deleted-mounts/{name}/undelete", controlBody, commit, token, signetAPI, "sys/mounts/undelete", "Recover a disabled engine, by its accessor. Needs sudo.", updateNamed(k.Mounts.Undelete)},
		{"DELETE", "sys/deleted-mounts/{name}", noBody, commit, token, signetAPI, "sys/mounts/destroy", "Destroy the keys of a disabled engine now. Needs sudo.", remove(k.Mounts.Destroy)},
		{"GET", "sys/auth", noBody, quick, token, vaultAPI, "sys/mounts", "List the auth methods.", handle(listMounts)},
		{"GET", "sys/auth/{name}", noBody, quick, token, vaultAPI, "sys/mounts", "Describe an auth method. Its name may contain slashes.", readNamed(k.Mounts.Read)},
		{"POST PUT", "sys/auth/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/write", "Enable AppRole, which then serves the routes of auth/approle at auth/NAME. Needs sudo.", updateNamed(k.Mounts.Enable)},
		{"DELETE", "sys/auth/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/delete", "Disable an auth method, delete its roles and revoke its tokens. Needs sudo.", handle(disableMount)},
		{"GET", "sys/auth/{name}/tune", noBody, quick, token, vaultAPI, "sys/mounts", "Read an auth method's settings.", readNamed(k.Mounts.ReadTune)},
		{"POST PUT", "sys/auth/{name}/tune", controlBody, commit, token, vaultAPI, "sys/mounts/write", "Change an auth method's settings. Needs sudo.", updateNamed(k.Mounts.Tune)},
		{"POST PUT", "sys/audit-rotate", noBody, commit, token, signetAPI, "sys/audit-rotate", "Close the active segment of this node's audit log. Needs sudo.", read(k.Sys.RotateAuditLog)},
		{"POST PUT", "sys/audit-hash", dataBody, quick, token, signetAPI, "sys/audit-hash", "Compute the keyed hashes that stand for a value in the audit log. Needs sudo.", write(k.AuditQuery.Hash)},
		{"GET", "sys/audit/search", noBody, quick, token, signetAPI, "sys/audit/search", "Search or follow the audit logs of all nodes. Needs sudo.", auditQuery(k.AuditQuery.Search)},
		{"GET", "sys/audit/count", noBody, quick, token, signetAPI, "sys/audit/count", "Count requests in the audit logs of all nodes. Needs sudo.", auditQuery(k.AuditQuery.Count)},
		{"GET", "sys/audit/inventory", noBody, quick, token, signetAPI, "sys/audit/inventory", "List keys, late rotations and root tokens for an audit report. Needs sudo.", auditQuery(k.AuditQuery.Inventory)},
		{"GET", "sys/audit", noBody, quick, token, vaultAPI, "sys/mounts", "List the audit devices. Needs sudo.", handle(listMounts)},
		{"POST PUT", "sys/audit/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/write", "On a development node, copy the audit log to the option file_path. Needs sudo. Other nodes refuse: their configuration adds sinks.", updateNamed(k.Mounts.Enable)},
		{"DELETE", "sys/audit/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/delete", "Stop a development node's audit device. The audit log itself cannot be disabled.", handle(disableMount)},
		{"GET", "sys/metrics", noBody, quick, public, vaultAPI, "sys/metrics", "Read metrics in the Prometheus text format. Needs a token unless the node is sealed or metrics are configured as public.", serveMetrics},

		// Policies.
		{"LIST GET", "sys/policies/acl", noBody, quick, token, vaultAPI, "sys/policy/list", "List the policies.", list(k.Auth.ListPolicies)},
		{"GET", "sys/policies/acl/{policy}", noBody, quick, token, vaultAPI, "sys/policy/read", "Read a policy.", handle(readPolicy)},
		{"POST PUT", "sys/policies/acl/{policy}", controlBody, commit, token, vaultAPI, "sys/policy/write", "Write a policy.", handle(writePolicy)},
		{"DELETE", "sys/policies/acl/{policy}", noBody, commit, token, vaultAPI, "sys/policy/delete", "Delete a policy.", remove(k.Auth.DeletePolicy)},
		{"LIST GET", "sys/policy", noBody, quick, token, vaultAPI, "sys/policy/list", "List the policies in Vault's legacy format.", handle(listPoliciesLegacy)},
		{"GET", "sys/policy/{policy}", noBody, quick, token, vaultAPI, "sys/policy/read", "Read a policy in Vault's legacy format.", handle(readPolicyLegacy)},
		{"POST PUT", "sys/policy/{policy}", controlBody, commit, token, vaultAPI, "sys/policy/write", "Write a policy in Vault's legacy format.", handle(writePolicyLegacy)},
		{"DELETE", "sys/policy/{policy}", noBody, commit, token, vaultAPI, "sys/policy/delete", "Delete a policy through Vault's legacy path.", remove(k.Auth.DeletePolicy)},
		{"POST PUT", "sys/policies/check", controlBody, quick, token, signetAPI, "sys/policy/check", "Explain which policy rule applies to a path, and why.", handle(checkPolicy)},

		// Rate limits.
		{"GET", "sys/quotas/config", noBody, quick, token, vaultAPI, "sys/quotas/read", "Read the settings shared by all rate limits. Needs sudo.", read(k.Quota.ReadConfig)},
		{"POST PUT", "sys/quotas/config", controlBody, quick, token, vaultAPI, "sys/quotas/write", "Accept the current settings and refuse any change. Needs sudo.", update(k.Quota.WriteConfig)},
		{"LIST", "sys/quotas/rate-limit", noBody, quick, token, vaultAPI, "sys/quotas/list", "List the rate limits. Needs sudo.", list(k.Quota.List)},
		{"GET", "sys/quotas/rate-limit/{name}", noBody, quick, token, vaultAPI, "sys/quotas/read", "Describe a rate limit. Needs sudo.", readNamed(k.Quota.Read)},
		{"POST PUT", "sys/quotas/rate-limit/{name}", controlBody, commit, token, vaultAPI, "sys/quotas/write", "Write a rate limit. Needs sudo.", handle(writeQuota)},
		{"DELETE", "sys/quotas/rate-limit/{name}", noBody, commit, token, vaultAPI, "sys/quotas/delete", "Delete a rate limit. Needs sudo.", remove(k.Quota.Delete)},

		// JWT issuers and their profiles.
		{"LIST", "jwt/issuers", noBody, quick, token, signetAPI, "jwt/issuers/list", "List the issuers. With `?detail=true` it [describes them](access.md#lists-with-details).", handle(listIssuers)},
		{"GET", "jwt/issuers/{issuer}", noBody, quick, token, signetAPI, "jwt/issuers/read", "Describe an issuer and the versions of its key.", readNamed(k.JWT.ReadIssuer)},
		{"POST PUT", "jwt/issuers/{issuer}", controlBody, making, token, signetAPI, "jwt/issuers/write", "Create an issuer and its key, or change its settings.", writeNamed(k.JWT.WriteIssuer)},
		{"DELETE", "jwt/issuers/{issuer}", controlBody, commit, token, signetAPI, "jwt/issuers/delete", "Delete an issuer, if its settings allow it. The issuer and its key are destroyed after the grace period.", handle(deleteIssuer)},
		{"POST PUT", "jwt/issuers/{issuer}/undelete", controlBody, commit, token, signetAPI, "jwt/issuers/undelete", "Recover a deleted issuer.", trigger(k.JWT.UndeleteIssuer)},
		{"LIST", "jwt/issuers/{issuer}/profiles", noBody, quick, token, signetAPI, "jwt/profiles/list", "List an issuer's profiles.", listNamed(k.JWT.ListProfiles)},
		{"GET", "jwt/issuers/{issuer}/profiles/{profile}", noBody, quick, token, signetAPI, "jwt/profiles/read", "Read a profile, which restricts the claims of its tokens.", handle(readProfile)},
		{"POST PUT", "jwt/issuers/{issuer}/profiles/{profile}", controlBody, commit, token, signetAPI, "jwt/profiles/write", "Write a profile.", handle(writeProfile)},
		{"DELETE", "jwt/issuers/{issuer}/profiles/{profile}", noBody, commit, token, signetAPI, "jwt/profiles/delete", "Delete a profile; its tokens stay valid.", handle(deleteProfile)},
		{"LIST", "jwt/issuers/{issuer}/clients", noBody, quick, token, signetAPI, "jwt/clients/list", "List an issuer's OAuth clients.", listNamed(k.JWT.ListClients)},
		{"GET", "jwt/issuers/{issuer}/clients/{client}", noBody, quick, token, signetAPI, "jwt/clients/read", "Describe an OAuth client.", handle(readClient)},
		{"POST PUT", "jwt/issuers/{issuer}/clients/{client}", controlBody, commit, token, signetAPI, "jwt/clients/write", "Let an application use the issuer's token endpoint, or replace its settings.", handle(writeClient)},
		{"DELETE", "jwt/issuers/{issuer}/clients/{client}", noBody, commit, token, signetAPI, "jwt/clients/delete", "Delete an OAuth client, with its grants and refresh tokens.", handle(deleteClient)},

		// Key versions of JWT issuers.
		{"POST PUT", "jwt/issuers/{issuer}/state", controlBody, commit, token, signetAPI, "jwt/issuers/state", "Suspend or re-enable a version of an issuer's key, or destroy one that is no longer in use. Destroying needs sudo.", writeNamed(k.JWT.SetIssuerState)},
		{"POST PUT", "jwt/rotate/{issuer}", controlBody, making, token, signetAPI, "jwt/rotate", "Publish the next version of an issuer's key. It starts signing after its lead time.", writeNamed(k.JWT.RotateIssuer)},
		{"GET", "jwt/rotation/{issuer}", noBody, quick, token, signetAPI, "jwt/rotation/read", "Read the past and scheduled rotation events of an issuer's key.", readNamed(k.JWT.Rotation)},
		{"POST PUT", "jwt/rotation/{issuer}/cancel", controlBody, commit, token, signetAPI, "jwt/rotation/cancel", "Cancel a pending rotation.", trigger(k.JWT.CancelRotation)},
		{"POST PUT", "jwt/compromise/{issuer}", controlBody, making, token, signetAPI, "jwt/compromise", "Mark a key version as compromised, immediately and permanently, or preview the effect. Needs sudo.", writeNamed(k.JWT.CompromiseVersion)},

		// Capabilities.
		{"POST PUT", "sys/capabilities-self", controlBody, quick, token, vaultAPI, "sys/capabilities-self", "List the caller's capabilities on the given paths.", handle(capabilitiesSelf)},
		{"POST PUT", "sys/capabilities", controlBody, quick, token, vaultAPI, "sys/capabilities", "List a token's capabilities on the given paths.", handle(capabilities)},
		{"POST PUT", "sys/capabilities-accessor", controlBody, quick, token, vaultAPI, "sys/capabilities-accessor", "List a token's capabilities on the given paths, by its accessor.", handle(capabilitiesAccessor)},

		// Sessions of the web console.
		{"POST PUT", "sys/console/session", noBody, commit, token, signetAPI, "sys/console/session/open", "Exchange the caller's token for a console session. Needs no policy, but a rule can deny it.", handle(openSession)},
		{"DELETE", "sys/console/session", noBody, commit, token, signetAPI, "sys/console/session/close", "End the caller's console session.", handle(closeSession)},
		{"POST PUT", "sys/console/session/renew", noBody, commit, token, signetAPI, "sys/console/session/renew", "Restart the idle time of the caller's console session.", handle(renewSession)},

		// Response wrapping.
		{"POST PUT", "sys/wrapping/wrap", controlBody, commit, token, vaultAPI, "sys/wrapping/wrap", "Wrap the JSON object in the body. Needs the header X-Vault-Wrap-TTL.", handle(wrapData)},
		{"POST PUT", "sys/wrapping/unwrap", publicBody, commit, public, vaultAPI, "sys/wrapping/unwrap", "Exchange a wrapping token for its response, once. Send it as the client token, or in the body along with any valid client token.", handle(unwrapResponse)},
		{"GET POST PUT", "sys/wrapping/lookup", publicBody, quick, public, vaultAPI, "sys/wrapping/lookup", "Describe a wrapping token without using it.", handle(lookupWrapping)},
		{"POST PUT", "sys/wrapping/rewrap", controlBody, commit, token, vaultAPI, "sys/wrapping/rewrap", "Replace a wrapping token with a new one for the same response.", handle(rewrapResponse)},
		{"GET", "sys/wrapping/owners", noBody, quick, token, signetAPI, "sys/wrapping/owners", "List the owners of wrapped responses, with their bytes. Needs sudo.", read(k.Wrapping.Owners)},
		{"DELETE", "sys/wrapping/owners/{name}", noBody, commit, token, signetAPI, "sys/wrapping/owners/revoke", "Revoke all wrapping tokens of the owner with this id. Needs sudo.", remove(k.Wrapping.RevokeOwner)},

		// Service tokens and token roles.
		{"POST PUT", "auth/token/create", controlBody, commit, token, vaultAPI, "auth/token/create", "Create a token.", handle(createToken)},
		{"POST PUT", "auth/token/create-orphan", controlBody, commit, token, vaultAPI, "auth/token/create", "Create a token without a parent.", handle(createOrphan)},
		{"POST PUT", "auth/token/create/{role}", controlBody, commit, token, vaultAPI, "auth/token/create", "Create a token from a token role.", handle(createWithRole)},
		{"LIST", "auth/token/roles", noBody, quick, token, vaultAPI, "auth/token/roles/list", "List the token roles.", list(k.Auth.ListTokenRoles)},
		{"GET", "auth/token/roles/{role}", noBody, quick, token, vaultAPI, "auth/token/roles/read", "Describe a token role.", readNamed(k.Auth.ReadTokenRole)},
		{"POST PUT", "auth/token/roles/{role}", controlBody, commit, token, vaultAPI, "auth/token/roles/write", "Create or change a token role.", updateNamed(k.Auth.WriteTokenRole)},
		{"DELETE", "auth/token/roles/{role}", noBody, commit, token, vaultAPI, "auth/token/roles/delete", "Delete a token role. Its tokens stay valid until they expire but cannot be renewed.", remove(k.Auth.DeleteTokenRole)},
		{"LIST", "auth/token/accessors", noBody, quick, token, vaultAPI, "auth/token/accessors", "List the accessors of all tokens. Needs sudo. With `?detail=true` it [describes them](access.md#lists-with-details).", handle(listAccessors)},
		{"GET POST PUT", "auth/token/lookup-self", controlBody, quick, token, vaultAPI, "auth/token/lookup", "Describe the caller's token.", handle(lookupSelf)},
		{"POST PUT", "auth/token/lookup", controlBody, quick, token, vaultAPI, "auth/token/lookup", "Describe a token.", handle(lookup)},
		{"POST PUT", "auth/token/lookup-accessor", controlBody, quick, token, vaultAPI, "auth/token/lookup", "Describe a token by its accessor.", handle(lookupAccessor)},
		{"POST PUT", "auth/token/renew-self", controlBody, commit, token, vaultAPI, "auth/token/renew", "Renew the caller's token.", handle(renewSelf)},
		{"POST PUT", "auth/token/renew", controlBody, commit, token, vaultAPI, "auth/token/renew", "Renew a token.", handle(renew)},
		{"POST PUT", "auth/token/renew-accessor", controlBody, commit, token, vaultAPI, "auth/token/renew", "Renew a token by its accessor.", handle(renewAccessor)},
		{"POST PUT", "auth/token/revoke-self", noBody, commit, token, vaultAPI, "auth/token/revoke", "Revoke the caller's token.", handle(revokeSelf)},
		{"POST PUT", "auth/token/revoke", controlBody, commit, token, vaultAPI, "auth/token/revoke", "Revoke a token and its children.", handle(revoke)},
		{"POST PUT", "auth/token/revoke-accessor", controlBody, commit, token, vaultAPI, "auth/token/revoke", "Revoke a token by its accessor.", handle(revokeAccessor)},
		{"POST PUT", "auth/token/revoke-orphan", controlBody, commit, token, vaultAPI, "auth/token/revoke", "Revoke a token and keep its children. Needs sudo.", handle(revokeOrphan)},

		// Transit: key management, random bytes and hashes.
		{"LIST", "{mount}/keys", noBody, quick, token, vaultAPI, "transit/keys/list", "List the keys. With `?detail=true` it [describes them](access.md#lists-with-details).", handle(listKeys)},
		{"GET", "{mount}/keys/{name}", noBody, quick, token, vaultAPI, "transit/keys/read", "Describe a key.", handle(readKey)},
		{"POST PUT", "{mount}/keys/{name}", controlBody, making, token, vaultAPI, "transit/keys/create", "Create a key.", writeNamed(k.Transit.CreateKey)},
		{"DELETE", "{mount}/keys/{name}", controlBody, commit, token, vaultAPI, "transit/keys/delete", "Delete a key, if its settings allow it. The key is destroyed after the grace period.", handle(deleteKey)},
		{"POST PUT", "{mount}/keys/{name}/config", controlBody, commit, token, vaultAPI, "transit/keys/config", "Change a key's settings.", writeNamed(k.Transit.ConfigKey)},
		{"POST PUT", "{mount}/keys/{name}/rotate", controlBody, making, token, vaultAPI, "transit/keys/rotate", "Add a version to a key.", trigger(k.Transit.RotateKey)},
		{"POST PUT", "{mount}/keys/{name}/import", controlBody, making, token, vaultAPI, "transit/keys/import", "Import an externally generated key.", writeNamed(k.Transit.ImportKey)},
		{"POST PUT", "{mount}/keys/{name}/import_version", controlBody, making, token, vaultAPI, "transit/keys/import-version", "Import a new version of an imported key.", writeNamed(k.Transit.ImportKeyVersion)},
		{"POST PUT", "{mount}/keys/{name}/csr", controlBody, quick, token, vaultAPI, "transit/keys/csr", "Sign a certificate request for a key version.", writeNamed(k.Transit.SignCSR)},
		{"POST PUT", "{mount}/keys/{name}/set-certificate", controlBody, commit, token, vaultAPI, "transit/keys/set-certificate", "Store the certificate chain of a key version.", writeNamed(k.Transit.SetCertificate)},
		{"POST PUT", "{mount}/restore", dataBody, making, token, vaultAPI, "transit/restore", "Restore a key backup of Vault or OpenBao under the name that it has there.", writeNamed(k.Transit.RestoreKey)},
		{"POST PUT", "{mount}/restore/{name}", dataBody, making, token, vaultAPI, "transit/restore", "Restore a key backup of Vault or OpenBao under the given name.", writeNamed(k.Transit.RestoreKey)},
		{"GET", "{mount}/config/keys", noBody, quick, token, vaultAPI, "transit/config/read", "Read the settings shared by all keys of a mount.", readNamed(k.Transit.ReadMountConfig)},
		{"POST PUT", "{mount}/config/keys", controlBody, commit, token, vaultAPI, "transit/config/write", "Change whether encrypt may create keys, and how long deleted keys can be recovered. Less than seven days needs sudo.", writeNamed(k.Transit.WriteMountConfig)},
		{"GET", "{mount}/wrapping_key", noBody, making, token, vaultAPI, "transit/wrapping-key", "Read the public key used to wrap keys for import.", handle(wrappingKey)},
		{"POST PUT", "{mount}/keys/{name}/undelete", controlBody, commit, token, vaultAPI, "transit/keys/undelete", "Recover a deleted key.", trigger(k.Transit.UndeleteKey)},
		{"POST PUT", "{mount}/keys/{name}/state", controlBody, commit, token, signetAPI, "transit/keys/state", "Change the state of a key version. Destroying needs sudo.", writeNamed(k.Transit.SetKeyState)},
		{"POST PUT", "{mount}/keys/{name}/trim", controlBody, commit, token, vaultAPI, "transit/keys/trim", "Permanently erase the oldest versions of a key.", writeNamed(k.Transit.TrimKey)},
		{"POST PUT", "{mount}/random", controlBody, quick, token, vaultAPI, "transit/random", "Generate random bytes.", handle(random)},
		{"POST PUT", "{mount}/random/{bytes}", controlBody, quick, token, vaultAPI, "transit/random", "Generate random bytes. The last path segment is either the count or the source.", handle(random)},
		{"POST PUT", "{mount}/random/{source}/{bytes}", controlBody, quick, token, vaultAPI, "transit/random", "Generate random bytes from the given source.", handle(random)},
		{"POST PUT", "{mount}/hash", dataBody, quick, token, vaultAPI, "transit/hash", "Hash input, without a key.", handle(hash)},
		{"POST PUT", "{mount}/hash/{hash}", dataBody, quick, token, vaultAPI, "transit/hash", "Hash input with the algorithm named in the path.", handle(hash)},
		{"GET", "{mount}/export/{kind}/{name}", noBody, quick, token, vaultAPI, "transit/export", "Export a key's public keys or certificates. The kind must be public-key or certificate-chain: private keys cannot be exported.", handle(export)},
		{"GET", "{mount}/export/{kind}/{name}/{version}", noBody, quick, token, vaultAPI, "transit/export", "Export the public key of one version, given as a number or as latest.", handle(export)},
		{"GET", "{mount}/backup/{name}", noBody, quick, token, vaultAPI, "transit/export", "Always refused: private keys cannot be exported.", handle(backupKey)},

		// Applications.
		{"LIST", "identity/applications", noBody, quick, token, signetAPI, "identity/applications/list", "List the applications. With `?detail=true` it [describes them](access.md#lists-with-details).", handle(listApplications)},
		{"GET", "identity/applications/{name}", noBody, quick, token, signetAPI, "identity/applications/read", "Describe an application.", readNamed(k.Auth.ReadApplication)},
		{"POST PUT", "identity/applications/{name}", controlBody, commit, token, signetAPI, "identity/applications/write", "Register an application, or change one.", updateNamed(k.Auth.WriteApplication)},
		{"DELETE", "identity/applications/{name}", noBody, commit, token, signetAPI, "identity/applications/delete", "Delete an application that no role refers to, and revoke its tokens.", remove(k.Auth.DeleteApplication)},
		{"POST PUT", "identity/applications/{name}/block", controlBody, commit, token, signetAPI, "identity/applications/block", "Block an application, so that all its requests are refused.", updateNamed(k.Auth.BlockApplication)},
		{"POST PUT", "identity/applications/{name}/unblock", controlBody, commit, token, signetAPI, "identity/applications/unblock", "Unblock an application.", handle(unblockApplication)},

		// AppRole.
		{"POST PUT", "auth/approle/login", publicBody, commit, public, vaultAPI, "auth/approle/login", "Log in with a role id and a secret id.", handle(login)},
		{"LIST", "auth/approle/role", noBody, quick, token, vaultAPI, "auth/approle/role/list", "List the roles.", list(k.Auth.ListAppRoles)},
		{"GET", "auth/approle/role/{role}", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Describe a role.", readNamed(k.Auth.ReadAppRole)},
		{"POST PUT", "auth/approle/role/{role}", controlBody, commit, token, vaultAPI, "auth/approle/role/write", "Create or change a role.", updateNamed(k.Auth.WriteAppRole)},
		{"DELETE", "auth/approle/role/{role}", noBody, commit, token, vaultAPI, "auth/approle/role/delete", "Delete a role and its secret ids.", remove(k.Auth.DeleteAppRole)},
		{"GET", "auth/approle/role/{role}/role-id", noBody, quick, token, vaultAPI, "auth/approle/role-id/read", "Read a role's id.", readNamed(k.Auth.ReadRoleID)},
		{"POST PUT", "auth/approle/role/{role}/role-id", controlBody, commit, token, vaultAPI, "auth/approle/role-id/write", "Set a role's id.", writeRoleSetting("role_id")},
		{"POST PUT", "auth/approle/role/{role}/secret-id", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/create", "Generate a secret id. It is returned only once.", handle(createSecretID)},
		{"LIST", "auth/approle/role/{role}/secret-id", noBody, quick, token, vaultAPI, "auth/approle/secret-id/list", "List the accessors of a role's secret ids.", listNamed(k.Auth.ListSecretIDs)},
		{"POST PUT", "auth/approle/role/{role}/custom-secret-id", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/create", "Register a secret id chosen by the caller.", handle(createCustomSecretID)},
		{"POST PUT", "auth/approle/role/{role}/secret-id/lookup", controlBody, quick, token, vaultAPI, "auth/approle/secret-id/lookup", "Describe a secret id.", handle(lookupSecretID)},
		{"POST PUT DELETE", "auth/approle/role/{role}/secret-id/destroy", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/destroy", "Destroy a secret id.", handle(destroySecretID)},
		{"POST PUT", "auth/approle/role/{role}/secret-id-accessor/lookup", controlBody, quick, token, vaultAPI, "auth/approle/secret-id/lookup", "Describe a secret id by its accessor.", handle(lookupSecretIDAccessor)},
		{"POST PUT DELETE", "auth/approle/role/{role}/secret-id-accessor/destroy", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/destroy", "Destroy a secret id by its accessor.", handle(destroySecretIDAccessor)},
		{"POST PUT", "auth/approle/tidy/secret-id", noBody, commit, token, vaultAPI, "auth/approle/tidy", "Remove expired secret ids now.", handle(tidySecretIDs)},

		// AppRole: single settings of a role.
		{"GET", "auth/approle/role/{role}/policies", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's token policies.", readRoleSetting("token_policies")},
		{"POST PUT", "auth/approle/role/{role}/policies", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's token policies.", writeRoleSetting("token_policies")},
		{"DELETE", "auth/approle/role/{role}/policies", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's token policies to the default.", clearRoleSetting("token_policies")},
		{"GET", "auth/approle/role/{role}/bind-secret-id", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's secret id requirement.", readRoleSetting("bind_secret_id")},
		{"POST PUT", "auth/approle/role/{role}/bind-secret-id", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's secret id requirement.", writeRoleSetting("bind_secret_id")},
		{"DELETE", "auth/approle/role/{role}/bind-secret-id", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's secret id requirement to the default.", clearRoleSetting("bind_secret_id")},
		{"GET", "auth/approle/role/{role}/secret-id-bound-cidrs", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's allowed CIDRs for login.", readRoleSetting("secret_id_bound_cidrs")},
		{"POST PUT", "auth/approle/role/{role}/secret-id-bound-cidrs", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's allowed CIDRs for login.", writeRoleSetting("secret_id_bound_cidrs")},
		{"DELETE", "auth/approle/role/{role}/secret-id-bound-cidrs", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's allowed CIDRs for login to the default.", clearRoleSetting("secret_id_bound_cidrs")},
		{"GET", "auth/approle/role/{role}/secret-id-num-uses", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's use limit for secret ids.", readRoleSetting("secret_id_num_uses")},
		{"POST PUT", "auth/approle/role/{role}/secret-id-num-uses", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's use limit for secret ids.", writeRoleSetting("secret_id_num_uses")},
		{"DELETE", "auth/approle/role/{role}/secret-id-num-uses", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's use limit for secret ids to the default.", clearRoleSetting("secret_id_num_uses")},
		{"GET", "auth/approle/role/{role}/secret-id-ttl", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's secret id TTL.", readRoleSetting("secret_id_ttl")},
		{"POST PUT", "auth/approle/role/{role}/secret-id-ttl", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's secret id TTL.", writeRoleSetting("secret_id_ttl")},
		{"DELETE", "auth/approle/role/{role}/secret-id-ttl", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's secret id TTL to the default.", clearRoleSetting("secret_id_ttl")},
		{"GET", "auth/approle/role/{role}/token-ttl", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's token TTL.", readRoleSetting("token_ttl")},
		{"POST PUT", "auth/approle/role/{role}/token-ttl", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's token TTL.", writeRoleSetting("token_ttl")},
		{"DELETE", "auth/approle/role/{role}/token-ttl", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's token TTL to the default.", clearRoleSetting("token_ttl")},
		{"GET", "auth/approle/role/{role}/token-max-ttl", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's maximum token TTL.", readRoleSetting("token_max_ttl")},
		{"POST PUT", "auth/approle/role/{role}/token-max-ttl", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's maximum token TTL.", writeRoleSetting("token_max_ttl")},
		{"DELETE", "auth/approle/role/{role}/token-max-ttl", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's maximum token TTL to the default.", clearRoleSetting("token_max_ttl")},
		{"GET", "auth/approle/role/{role}/token-num-uses", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's use limit for tokens.", readRoleSetting("token_num_uses")},
		{"POST PUT", "auth/approle/role/{role}/token-num-uses", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's use limit for tokens.", writeRoleSetting("token_num_uses")},
		{"DELETE", "auth/approle/role/{role}/token-num-uses", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's use limit for tokens to the default.", clearRoleSetting("token_num_uses")},
		{"GET", "auth/approle/role/{role}/token-bound-cidrs", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's allowed CIDRs for token use.", readRoleSetting("token_bound_cidrs")},
		{"POST PUT", "auth/approle/role/{role}/token-bound-cidrs", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's allowed CIDRs for token use.", writeRoleSetting("token_bound_cidrs")},
		{"DELETE", "auth/approle/role/{role}/token-bound-cidrs", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's allowed CIDRs for token use to the default.", clearRoleSetting("token_bound_cidrs")},
		{"GET", "auth/approle/role/{role}/period", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's token period.", readRoleSetting("token_period")},
		{"POST PUT", "auth/approle/role/{role}/period", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set a role's token period.", writeRoleSetting("token_period")},
		{"DELETE", "auth/approle/role/{role}/period", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Reset a role's token period to the default.", clearRoleSetting("token_period")},
		{"GET", "auth/approle/role/{role}/local-secret-ids", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Read a role's local_secret_ids setting, which is always false.", readRoleSetting("local_secret_ids")},
	}...)
}
