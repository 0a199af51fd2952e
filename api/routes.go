package api

import (
	"time"
)

// authKind says who may use a route.
type authKind string

const (
	public authKind = "public" // nobody is asked who they are
	token  authKind = "token"  // a live token; what it may do is the verb's policy check
	always authKind = "always" // a live token, even while the audit log cannot be written
	client authKind = "client" // a live token, or the credentials of an application; errors as OAuth has them

	gateway authKind = "gateway" // a live token in X-Vault-Token alone: Authorization is somebody else's
)

// route is one row of the route table.
type route struct {
	methods string        // space separated; LIST also arrives as GET ?list=true
	pattern string        // path below /v1/, with {variables}
	body    int64         // size limit of the request body, in bytes
	timeout time.Duration // how long the operation may wait
	auth    authKind
	own     bool   // signetAPI or vaultAPI
	action  string // name of the operation in metrics, and in the audit record of an early refusal
	doc     string // for docs/api.md
	serve   handler
}

// handler serves a routed, authenticated request. It writes a success itself and returns an error.
type handler func(rq *request) error

// Values of route.own.
const (
	signetAPI = true  // Vault has no such path: unknown fields are refused
	vaultAPI  = false // compatible with Vault: unknown fields are ignored, with a warning
)

// noBody is the body limit of a route that reads no body, or streams it.
const noBody = 0

const (
	quick  = 10 * time.Second // answers from memory; waits for the audit log alone
	commit = 15 * time.Second // waits for the cluster
	making = 45 * time.Second // makes keys, or the cluster itself

	streaming = 2 * time.Hour // a body or an answer of any length; who stops taking or sending is cut off sooner
)

// routes returns every endpoint below /v1/. If several patterns match a path, the first one wins.
// The columns are:
//
//	methods, pattern, body limit, timeout, authentication, API, action, documentation, handler
//
// A handler is either an adapter from adapters.go around the method that does the work, such as
// read(k.Sealing.KeyStatus), or a function of this package.
func (s *Server) routes() []*route {
	k := s.kms
	return []*route{
		// JWTs. These precede transit, whose {mount} would match "jwt".
		{"POST PUT", "jwt/sign/{issuer}/{profile}", callersBody, quick, token, signetAPI, "jwt/sign", "Issue a token, or a batch of them.", handle(signJWT)},
		{"POST PUT", "jwt/verify/{issuer}", callersBody, quick, token, signetAPI, "jwt/verify", "Check a token of an issuer, or a batch of them.", handle(verifyJWT)},
		{"POST PUT", "jwt/decrypt/{issuer}", callersBody, quick, token, signetAPI, "jwt/decrypt", "Decrypt a token that holds a signed one of an issuer, and check that.", handle(decryptJWT)},
		{"GET HEAD POST", "jwt/authorize/{issuer}", noBody, quick, gateway, signetAPI, "jwt/authorize", "Whether a gateway lets the request of an end user pass; the status says it.", authorizeJWT},
		{"POST", "jwt/introspect/{issuer}", formBody, quick, client, signetAPI, "jwt/introspect", "Whether a token is active, and what it says (RFC 7662).", introspectJWT},
		{"POST", "jwt/revocation/{issuer}", formBody, commit, client, signetAPI, "jwt/revocation", "Revoke a token as its client (RFC 7009).", revocationJWT},
		{"POST PUT", "jwt/revoke/{issuer}", callersBody, commit, token, signetAPI, "jwt/revoke", "Revoke tokens, or what was issued for a subject or to an application.", handle(revokeJWT)},

		// Transit: cryptographic operations.
		{"POST PUT", "{mount}/sign/{name}", callersBody, quick, token, vaultAPI, "transit/sign", "Sign input with a key.", handle(sign)},
		{"POST PUT", "{mount}/verify/{name}", callersBody, quick, token, vaultAPI, "transit/verify", "Verify a signature.", handle(verify)},
		{"POST PUT", "{mount}/encrypt/{name}", callersBody, quick, token, vaultAPI, "transit/encrypt", "Encrypt plaintext with a key.", handle(encrypt)},
		{"POST PUT", "{mount}/decrypt/{name}", callersBody, quick, token, vaultAPI, "transit/decrypt", "Decrypt ciphertext.", handle(decrypt)},
		{"POST PUT", "{mount}/sign/{name}/{hash}", callersBody, quick, token, vaultAPI, "transit/sign", "Sign input with a key and the hash named in the path.", handle(sign)},
		{"POST PUT", "{mount}/verify/{name}/{hash}", callersBody, quick, token, vaultAPI, "transit/verify", "Verify a signature with the hash named in the path.", handle(verify)},
		{"POST PUT", "{mount}/hmac/{name}", callersBody, quick, token, vaultAPI, "transit/hmac", "Make an HMAC with a key of any type.", handle(hmac)},
		{"POST PUT", "{mount}/hmac/{name}/{hash}", callersBody, quick, token, vaultAPI, "transit/hmac", "Make an HMAC with the hash named in the path.", handle(hmac)},
		{"POST PUT", "{mount}/rewrap/{name}", callersBody, quick, token, vaultAPI, "transit/rewrap", "Encrypt a ciphertext anew, without showing its plaintext.", handle(rewrap)},
		{"POST PUT", "{mount}/datakey/plaintext/{name}", controlBody, quick, token, vaultAPI, "transit/datakey", "Make a data key, encrypted and in clear.", handle(dataKeyPlaintext)},
		{"POST PUT", "{mount}/datakey/wrapped/{name}", controlBody, quick, token, vaultAPI, "transit/datakey", "Make a data key, encrypted only.", handle(dataKeyWrapped)},

		// Health, initialization, the seal and the barrier.
		{"GET", "sys/health", noBody, quick, public, vaultAPI, "sys/health", "Whether this node serves; the status code says it too.", handle(health)},
		{"HEAD", "sys/health", noBody, quick, public, vaultAPI, "sys/health", "As GET, without a body.", handle(health)},
		{"GET", "sys/init", noBody, quick, public, vaultAPI, "sys/init-status", "Whether the cluster was made.", handle(initStatus)},
		{"POST PUT", "sys/init", strangersBody, making, public, vaultAPI, "sys/init", "Make the cluster: shares and root token, shown once.", handle(initCluster)},
		{"GET", "sys/seal-status", noBody, quick, public, vaultAPI, "sys/seal-status", "Sealed or not, and the progress of an unseal.", handle(sealStatus)},
		{"POST PUT", "sys/unseal", strangersBody, making, public, vaultAPI, "sys/unseal", "Give one share, or reset.", handle(unseal)},
		{"POST PUT", "sys/verify-share", strangersBody, quick, public, signetAPI, "sys/verify-share", "Check one share without using it.", handle(verifyShare)},
		{"POST PUT", "sys/seal", noBody, commit, always, vaultAPI, "sys/seal", "Drop every key. Needs sudo.", handle(sealNode)},
		{"GET", "sys/key-status", noBody, quick, token, vaultAPI, "sys/key-status", "The barrier's active term.", read(k.Sealing.KeyStatus)},
		{"POST PUT", "sys/rotate", noBody, commit, token, vaultAPI, "sys/rotate", "Make a new term of the barrier. Needs sudo.", handle(rotateTerm)},
		{"POST PUT", "sys/rotate/keyring", noBody, commit, token, vaultAPI, "sys/rotate", "The same as sys/rotate.", handle(rotateTerm)},
		{"GET", "sys/rotate/config", noBody, quick, token, vaultAPI, "sys/rotate/config", "When the barrier rotates by itself.", read(k.Sealing.ReadRotation)},
		{"POST PUT", "sys/rotate/config", controlBody, commit, token, vaultAPI, "sys/rotate/config", "Change when the barrier rotates by itself. Needs sudo.", update(k.Sealing.ConfigRotation)},
		{"POST PUT", "sys/migrate-seal", controlBody, making, token, signetAPI, "sys/migrate-seal", "Wrap the root key under the configured seals, or under none. Needs sudo.", handle(migrateSeal)},

		// Cluster membership and autopilot.
		{"GET", "sys/leader", noBody, quick, public, vaultAPI, "sys/leader", "Who leads the cluster.", handle(leader)},
		{"GET", "sys/ha-status", noBody, quick, token, vaultAPI, "sys/ha-status", "The nodes of the cluster, in Vault's form.", handle(haStatus)},
		{"POST PUT", "sys/step-down", controlBody, commit, token, vaultAPI, "sys/step-down", "Have the leader hand over. Needs sudo.", update(k.Members.Transfer)},
		{"GET", "sys/storage/raft/configuration", noBody, quick, token, vaultAPI, "sys/storage/raft/configuration", "The nodes of the cluster, and how they are.", handle(raftConfiguration)},
		{"POST PUT", "sys/storage/raft/join", strangersBody, making, public, vaultAPI, "sys/storage/raft/join", "Make this node a member of a cluster.", handle(joinCluster)},
		{"POST PUT", "sys/storage/raft/admit", strangersBody, commit, public, signetAPI, "sys/storage/raft/admit", "Admit a node that has a join token.", admit},
		{"POST PUT", "sys/storage/raft/join-token", controlBody, commit, token, signetAPI, "sys/storage/raft/join-token", "Make a token that lets one node join. Needs sudo.", write(k.Members.CreateJoinToken)},
		{"LIST", "sys/storage/raft/join-token", noBody, quick, token, signetAPI, "sys/storage/raft/join-token/list", "The join tokens that have not expired, without their secrets. Needs sudo.", read(k.Members.JoinTokens)},
		{"DELETE", "sys/storage/raft/join-token/{name}", noBody, commit, token, signetAPI, "sys/storage/raft/join-token/delete", "Make a join token worth nothing. Needs sudo.", remove(k.Members.DeleteJoinToken)},
		{"GET", "sys/storage/raft/autopilot/state", noBody, quick, token, vaultAPI, "sys/storage/raft/autopilot/state", "How the leader finds the nodes.", handle(autopilotState)},
		{"GET", "sys/storage/raft/autopilot/configuration", noBody, quick, token, vaultAPI, "sys/storage/raft/autopilot/configuration", "By what rules the leader tends the nodes.", read(k.Members.ReadAutopilot)},
		{"POST PUT", "sys/storage/raft/autopilot/configuration", controlBody, commit, token, vaultAPI, "sys/storage/raft/autopilot/configuration", "Change by what rules the leader tends the nodes. Needs sudo.", update(k.Members.ConfigAutopilot)},
		{"POST PUT", "sys/storage/raft/remove-peer", controlBody, commit, token, vaultAPI, "sys/storage/raft/remove-peer", "Take a node out of the cluster. Needs sudo.", update(k.Members.RemoveMember)},
		{"POST PUT", "sys/storage/raft/promote", controlBody, commit, token, vaultAPI, "sys/storage/raft/promote", "Give a replica a vote. Needs sudo.", update(k.Members.PromoteMember)},
		{"POST PUT", "sys/storage/raft/demote", controlBody, commit, token, vaultAPI, "sys/storage/raft/demote", "Take a voter's vote. Needs sudo.", update(k.Members.DemoteMember)},

		// Backup and restore.
		{"GET", "sys/storage/raft/snapshot", noBody, streaming, token, vaultAPI, "sys/storage/raft/snapshot", "A backup of everything, sealed.", saveSnapshot},
		{"GET", "sys/storage/raft/restored", noBody, quick, token, signetAPI, "sys/storage/raft/restored", "The keys that wait to be enabled after a restore into an empty directory. Needs sudo.", read(k.Snapshot.RestoredKeys)},
		{"POST PUT", "sys/storage/raft/restored/enable", controlBody, commit, token, signetAPI, "sys/storage/raft/restored/enable", "Put the versions of a key that such a restore suspended to use again. Needs sudo.", write(k.Snapshot.EnableRestored)},
		{"GET", "sys/storage/raft/tombstones", noBody, streaming, token, signetAPI, "sys/storage/raft/tombstones", "What a restore must not bring back. Needs sudo.", saveTombstones},
		{"POST PUT", "sys/storage/raft/snapshot", noBody, streaming, token, vaultAPI, "sys/storage/raft/restore", "Restore a backup of this cluster, or say with ?dry_run=true what that would do. Needs sudo.", restoreSnapshot(false)},
		{"POST PUT", "sys/storage/raft/snapshot-force", noBody, streaming, token, vaultAPI, "sys/storage/raft/restore", "The same for a backup from before another restore. Needs sudo.", restoreSnapshot(true)},
		{"GET", "sys/storage/raft/snapshot-status", noBody, quick, token, signetAPI, "sys/storage/raft/snapshot-status", "How many restores the cluster has been through, and how far one is.", read(k.Snapshot.RestoreStatus)},
		{"POST PUT", "sys/storage/raft/snapshot-verify", noBody, streaming, token, signetAPI, "sys/storage/raft/snapshot-verify", "Open a backup, check it, and say what is in it. Needs sudo.", verifySnapshot},

		// Mounts, the audit log and metrics.
		{"GET", "sys/mounts", noBody, quick, token, vaultAPI, "sys/mounts", "The mounted engines.", handle(listMounts)},
		{"GET", "sys/mounts/{name}", noBody, quick, token, vaultAPI, "sys/mounts", "Describe a mounted engine.", handle(readMount)},
		{"POST PUT", "sys/mounts/{name}", controlBody, quick, token, vaultAPI, "sys/mounts/write", "Refused: the engines are there from the beginning, and more come later.", handle(enableMount)},
		{"DELETE", "sys/mounts/{name}", noBody, quick, token, vaultAPI, "sys/mounts/delete", "Refused, unless nothing is mounted there.", handle(disableMount)},
		{"GET", "sys/mounts/{name}/tune", noBody, quick, token, vaultAPI, "sys/mounts", "The settings of a mounted engine.", handle(readMountTune)},
		{"POST PUT", "sys/mounts/{name}/tune", controlBody, quick, token, vaultAPI, "sys/mounts/write", "Takes what is so already, and refuses anything else.", handle(tuneMount)},
		{"GET", "sys/auth", noBody, quick, token, vaultAPI, "sys/mounts", "The authentication methods.", handle(listMounts)},
		{"GET", "sys/auth/{name}", noBody, quick, token, vaultAPI, "sys/mounts", "Describe an authentication method.", handle(readMount)},
		{"POST PUT", "sys/auth/{name}", controlBody, quick, token, vaultAPI, "sys/mounts/write", "Refused: approle and token are there from the beginning, and more come later.", handle(enableMount)},
		{"DELETE", "sys/auth/{name}", noBody, quick, token, vaultAPI, "sys/mounts/delete", "Refused, unless nothing is mounted there.", handle(disableMount)},
		{"GET", "sys/auth/{name}/tune", noBody, quick, token, vaultAPI, "sys/mounts", "The settings of an authentication method.", handle(readMountTune)},
		{"POST PUT", "sys/auth/{name}/tune", controlBody, quick, token, vaultAPI, "sys/mounts/write", "Takes what is so already, and refuses anything else.", handle(tuneMount)},
		{"POST PUT", "sys/audit-rotate", noBody, commit, token, signetAPI, "sys/audit-rotate", "Close the active segment of this node's audit log. Needs sudo.", read(k.Sys.RotateAuditLog)},
		{"GET", "sys/audit", noBody, quick, token, vaultAPI, "sys/mounts", "The audit devices. Needs sudo.", handle(listMounts)},
		{"POST PUT", "sys/audit/{name}", controlBody, quick, token, vaultAPI, "sys/mounts/write", "Refused: the audit log is always on, and the configuration places it.", handle(enableMount)},
		{"DELETE", "sys/audit/{name}", noBody, quick, token, vaultAPI, "sys/mounts/delete", "Refused, unless there is no such device.", handle(disableMount)},
		{"GET", "sys/metrics", noBody, quick, public, vaultAPI, "sys/metrics", "Metrics in Prometheus's text format. Asks for a token itself, unless configured not to.", serveMetrics},

		// Policies.
		{"LIST GET", "sys/policies/acl", noBody, quick, token, vaultAPI, "sys/policy/list", "The names of the policies.", list(k.Auth.ListPolicies)},
		{"GET", "sys/policies/acl/{policy}", noBody, quick, token, vaultAPI, "sys/policy/read", "A policy's text.", handle(readPolicy)},
		{"POST PUT", "sys/policies/acl/{policy}", controlBody, commit, token, vaultAPI, "sys/policy/write", "Write a policy.", handle(writePolicy)},
		{"DELETE", "sys/policies/acl/{policy}", noBody, commit, token, vaultAPI, "sys/policy/delete", "Delete a policy.", remove(k.Auth.DeletePolicy)},
		{"LIST GET", "sys/policy", noBody, quick, token, vaultAPI, "sys/policy/list", "The names of the policies, in Vault's older form.", handle(listPoliciesOlder)},
		{"GET", "sys/policy/{policy}", noBody, quick, token, vaultAPI, "sys/policy/read", "A policy's text, in Vault's older form.", handle(readPolicyOlder)},
		{"POST PUT", "sys/policy/{policy}", controlBody, commit, token, vaultAPI, "sys/policy/write", "Write a policy, in Vault's older form.", handle(writePolicyOlder)},
		{"DELETE", "sys/policy/{policy}", noBody, commit, token, vaultAPI, "sys/policy/delete", "Delete a policy, at Vault's older path.", remove(k.Auth.DeletePolicy)},
		{"POST PUT", "sys/policies/check", controlBody, quick, token, signetAPI, "sys/policy/check", "Which rule decides a path, and why.", handle(checkPolicy)},

		// Rate limits.
		{"GET", "sys/quotas/config", noBody, quick, token, vaultAPI, "sys/quotas/read", "What all rate limits share. Needs sudo.", read(k.Quota.ReadQuotaConfig)},
		{"POST PUT", "sys/quotas/config", controlBody, quick, token, vaultAPI, "sys/quotas/write", "Takes what is so already, and refuses anything else. Needs sudo.", update(k.Quota.WriteQuotaConfig)},
		{"LIST", "sys/quotas/rate-limit", noBody, quick, token, vaultAPI, "sys/quotas/list", "The names of the rate limits. Needs sudo.", list(k.Quota.List)},
		{"GET", "sys/quotas/rate-limit/{name}", noBody, quick, token, vaultAPI, "sys/quotas/read", "Describe a rate limit. Needs sudo.", readNamed(k.Quota.Read)},
		{"POST PUT", "sys/quotas/rate-limit/{name}", controlBody, commit, token, vaultAPI, "sys/quotas/write", "Write a rate limit. Needs sudo.", updateNamed(k.Quota.Write)},
		{"DELETE", "sys/quotas/rate-limit/{name}", noBody, commit, token, vaultAPI, "sys/quotas/delete", "Delete a rate limit. Needs sudo.", remove(k.Quota.Delete)},

		// JWT issuers and their profiles.
		{"LIST", "jwt/issuers", noBody, quick, token, signetAPI, "jwt/issuers/list", "The names of the issuers.", handle(listIssuers)},
		{"GET", "jwt/issuers/{issuer}", noBody, quick, token, signetAPI, "jwt/issuers/read", "Describe an issuer and the versions of its key.", readNamed(k.JWT.ReadIssuer)},
		{"POST PUT", "jwt/issuers/{issuer}", controlBody, making, token, signetAPI, "jwt/issuers/write", "Make an issuer with its key, or change its settings.", writeNamed(k.JWT.WriteIssuer)},
		{"DELETE", "jwt/issuers/{issuer}", controlBody, commit, token, signetAPI, "jwt/issuers/delete", "Delete an issuer, if its settings allow it; it is destroyed with its key when its grace period is over.", handle(deleteIssuer)},
		{"POST PUT", "jwt/issuers/{issuer}/undelete", controlBody, commit, token, signetAPI, "jwt/issuers/undelete", "Put a deleted issuer back to use.", trigger(k.JWT.UndeleteIssuer)},
		{"LIST", "jwt/issuers/{issuer}/profiles", noBody, quick, token, signetAPI, "jwt/profiles/list", "The names of an issuer's profiles.", listNamed(k.JWT.ListProfiles)},
		{"GET", "jwt/issuers/{issuer}/profiles/{profile}", noBody, quick, token, signetAPI, "jwt/profiles/read", "What a profile's tokens may say.", handle(readProfile)},
		{"POST PUT", "jwt/issuers/{issuer}/profiles/{profile}", controlBody, commit, token, signetAPI, "jwt/profiles/write", "Write a profile.", handle(writeProfile)},
		{"DELETE", "jwt/issuers/{issuer}/profiles/{profile}", noBody, commit, token, signetAPI, "jwt/profiles/delete", "Delete a profile; its tokens stay valid.", handle(deleteProfile)},

		// Key versions of JWT issuers.
		{"POST PUT", "jwt/issuers/{issuer}/state", controlBody, commit, token, signetAPI, "jwt/issuers/state", "Suspend a version of an issuer's key, put it back, or destroy one that is over. To destroy needs sudo.", writeNamed(k.JWT.SetIssuerState)},
		{"POST PUT", "jwt/rotate/{issuer}", controlBody, making, token, signetAPI, "jwt/rotate", "Publish the next version of an issuer's key, which signs when its lead time is over.", writeNamed(k.JWT.RotateIssuer)},
		{"GET", "jwt/rotation/{issuer}", noBody, quick, token, signetAPI, "jwt/rotation/read", "What happened and will happen to an issuer's versions, and when.", readNamed(k.JWT.Rotation)},
		{"POST PUT", "jwt/rotation/{issuer}/cancel", controlBody, commit, token, signetAPI, "jwt/rotation/cancel", "Take the pending version back.", trigger(k.JWT.CancelRotation)},
		{"POST PUT", "jwt/compromise/{issuer}", controlBody, making, token, signetAPI, "jwt/compromise", "Give a version up at once and for good, or say what that would do. Needs sudo.", writeNamed(k.JWT.CompromiseVersion)},

		// Capabilities.
		{"POST PUT", "sys/capabilities-self", controlBody, quick, token, vaultAPI, "sys/capabilities-self", "What the caller may do at given paths.", handle(capabilitiesSelf)},
		{"POST PUT", "sys/capabilities", controlBody, quick, token, vaultAPI, "sys/capabilities", "What a token may do at given paths.", handle(capabilities)},
		{"POST PUT", "sys/capabilities-accessor", controlBody, quick, token, vaultAPI, "sys/capabilities-accessor", "What the token of an accessor may do at given paths.", handle(capabilitiesAccessor)},

		// Service tokens and token roles.
		{"POST PUT", "auth/token/create", controlBody, commit, token, vaultAPI, "auth/token/create", "Make a token.", handle(createToken)},
		{"POST PUT", "auth/token/create-orphan", controlBody, commit, token, vaultAPI, "auth/token/create", "Make a token without a parent.", handle(createOrphan)},
		{"POST PUT", "auth/token/create/{role}", controlBody, commit, token, vaultAPI, "auth/token/create", "Make a token as a role has it.", handle(createWithRole)},
		{"LIST", "auth/token/roles", noBody, quick, token, vaultAPI, "auth/token/roles/list", "The names of the token roles.", list(k.Auth.ListTokenRoles)},
		{"GET", "auth/token/roles/{role}", noBody, quick, token, vaultAPI, "auth/token/roles/read", "Describe a token role.", readNamed(k.Auth.ReadTokenRole)},
		{"POST PUT", "auth/token/roles/{role}", controlBody, commit, token, vaultAPI, "auth/token/roles/write", "Make or change a token role.", updateNamed(k.Auth.WriteTokenRole)},
		{"DELETE", "auth/token/roles/{role}", noBody, commit, token, vaultAPI, "auth/token/roles/delete", "Delete a token role; its tokens stay until they expire, and are not renewed.", remove(k.Auth.DeleteTokenRole)},
		{"LIST", "auth/token/accessors", noBody, quick, token, vaultAPI, "auth/token/accessors", "The accessors of all tokens. Needs sudo.", list(k.Auth.ListAccessors)},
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
		{"LIST", "{mount}/keys", noBody, quick, token, vaultAPI, "transit/keys/list", "The names of the keys.", handle(listKeys)},
		{"GET", "{mount}/keys/{name}", noBody, quick, token, vaultAPI, "transit/keys/read", "Describe a key.", handle(readKey)},
		{"POST PUT", "{mount}/keys/{name}", controlBody, making, token, vaultAPI, "transit/keys/create", "Make a key.", writeNamed(k.Transit.CreateKey)},
		{"DELETE", "{mount}/keys/{name}", controlBody, commit, token, vaultAPI, "transit/keys/delete", "Delete a key, if its config allows it; it is destroyed when its grace period is over.", handle(deleteKey)},
		{"POST PUT", "{mount}/keys/{name}/config", controlBody, commit, token, vaultAPI, "transit/keys/config", "Change a key's settings.", writeNamed(k.Transit.ConfigKey)},
		{"POST PUT", "{mount}/keys/{name}/rotate", controlBody, making, token, vaultAPI, "transit/keys/rotate", "Add a version to a key.", trigger(k.Transit.RotateKey)},
		{"POST PUT", "{mount}/keys/{name}/import", controlBody, making, token, vaultAPI, "transit/keys/import", "Make a key of one that was made elsewhere.", writeNamed(k.Transit.ImportKey)},
		{"POST PUT", "{mount}/keys/{name}/import_version", controlBody, making, token, vaultAPI, "transit/keys/import-version", "Add a version that was made elsewhere to an imported key.", writeNamed(k.Transit.ImportKeyVersion)},
		{"GET", "{mount}/config/keys", noBody, quick, token, vaultAPI, "transit/config/read", "The settings that all keys of a mount share.", readNamed(k.Transit.KeysConfig)},
		{"POST PUT", "{mount}/config/keys", controlBody, commit, token, vaultAPI, "transit/config/write", "Change for how long deleted keys can be undeleted. Less than seven days needs sudo.", writeNamed(k.Transit.ConfigKeys)},
		{"GET", "{mount}/wrapping_key", noBody, making, token, vaultAPI, "transit/wrapping-key", "The public key that keys are wrapped for to be imported.", handle(wrappingKey)},
		{"POST PUT", "{mount}/keys/{name}/undelete", controlBody, commit, token, vaultAPI, "transit/keys/undelete", "Put a deleted key back to use.", trigger(k.Transit.UndeleteKey)},
		{"POST PUT", "{mount}/keys/{name}/state", controlBody, commit, token, signetAPI, "transit/keys/state", "Put a version into another state. To destroy needs sudo.", writeNamed(k.Transit.SetKeyState)},
		{"POST PUT", "{mount}/keys/{name}/trim", controlBody, commit, token, vaultAPI, "transit/keys/trim", "Erase the oldest versions of a key for good.", writeNamed(k.Transit.TrimKey)},
		{"POST PUT", "{mount}/random", controlBody, quick, token, vaultAPI, "transit/random", "Random bytes.", handle(random)},
		{"POST PUT", "{mount}/random/{bytes}", controlBody, quick, token, vaultAPI, "transit/random", "Random bytes: how many, or from which source.", handle(random)},
		{"POST PUT", "{mount}/random/{source}/{bytes}", controlBody, quick, token, vaultAPI, "transit/random", "Random bytes of a source.", handle(random)},
		{"POST PUT", "{mount}/hash", callersBody, quick, token, vaultAPI, "transit/hash", "Hash input, without a key.", handle(hash)},
		{"POST PUT", "{mount}/hash/{hash}", callersBody, quick, token, vaultAPI, "transit/hash", "Hash input with the algorithm named in the path.", handle(hash)},
		{"GET", "{mount}/export/{kind}/{name}", noBody, quick, token, vaultAPI, "transit/export", "The public keys of a key, with the kind public-key. Private keys never leave.", handle(export)},
		{"GET", "{mount}/export/{kind}/{name}/{version}", noBody, quick, token, vaultAPI, "transit/export", "The public key of one version, by its number or as latest.", handle(export)},
		{"GET", "{mount}/backup/{name}", noBody, quick, token, vaultAPI, "transit/export", "Refused: private keys never leave.", handle(backupKey)},

		// Applications.
		{"LIST", "identity/applications", noBody, quick, token, signetAPI, "identity/applications/list", "The names of the applications.", list(k.Auth.ListApplications)},
		{"GET", "identity/applications/{name}", noBody, quick, token, signetAPI, "identity/applications/read", "Describe an application.", readNamed(k.Auth.ReadApplication)},
		{"POST PUT", "identity/applications/{name}", controlBody, commit, token, signetAPI, "identity/applications/write", "Register an application, or change one.", updateNamed(k.Auth.WriteApplication)},
		{"DELETE", "identity/applications/{name}", noBody, commit, token, signetAPI, "identity/applications/delete", "Delete an application that no role names, and revoke its tokens.", remove(k.Auth.DeleteApplication)},
		{"POST PUT", "identity/applications/{name}/block", controlBody, commit, token, signetAPI, "identity/applications/block", "Refuse everything to an application.", updateNamed(k.Auth.BlockApplication)},
		{"POST PUT", "identity/applications/{name}/unblock", controlBody, commit, token, signetAPI, "identity/applications/unblock", "End the block of an application.", handle(unblockApplication)},

		// AppRole.
		{"POST PUT", "auth/approle/login", strangersBody, commit, public, vaultAPI, "auth/approle/login", "Log in with a role id and a secret id.", handle(login)},
		{"LIST", "auth/approle/role", noBody, quick, token, vaultAPI, "auth/approle/role/list", "The names of the roles.", list(k.Auth.ListAppRoles)},
		{"GET", "auth/approle/role/{role}", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Describe a role.", readNamed(k.Auth.ReadAppRole)},
		{"POST PUT", "auth/approle/role/{role}", controlBody, commit, token, vaultAPI, "auth/approle/role/write", "Make or change a role.", updateNamed(k.Auth.WriteAppRole)},
		{"DELETE", "auth/approle/role/{role}", noBody, commit, token, vaultAPI, "auth/approle/role/delete", "Delete a role and its secret ids.", remove(k.Auth.DeleteAppRole)},
		{"GET", "auth/approle/role/{role}/role-id", noBody, quick, token, vaultAPI, "auth/approle/role-id/read", "A role's id.", readNamed(k.Auth.ReadRoleID)},
		{"POST PUT", "auth/approle/role/{role}/role-id", controlBody, commit, token, vaultAPI, "auth/approle/role-id/write", "Choose a role's id.", writeRoleSetting("role_id")},
		{"POST PUT", "auth/approle/role/{role}/secret-id", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/create", "Make a secret id, shown once.", handle(createSecretID)},
		{"LIST", "auth/approle/role/{role}/secret-id", noBody, quick, token, vaultAPI, "auth/approle/secret-id/list", "The accessors of a role's secret ids.", listNamed(k.Auth.ListSecretIDs)},
		{"POST PUT", "auth/approle/role/{role}/custom-secret-id", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/create", "Register a secret id of one's own choice.", handle(createCustomSecretID)},
		{"POST PUT", "auth/approle/role/{role}/secret-id/lookup", controlBody, quick, token, vaultAPI, "auth/approle/secret-id/lookup", "Describe a secret id.", handle(lookupSecretID)},
		{"POST PUT DELETE", "auth/approle/role/{role}/secret-id/destroy", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/destroy", "Destroy a secret id.", handle(destroySecretID)},
		{"POST PUT", "auth/approle/role/{role}/secret-id-accessor/lookup", controlBody, quick, token, vaultAPI, "auth/approle/secret-id/lookup", "Describe a secret id by its accessor.", handle(lookupSecretIDAccessor)},
		{"POST PUT DELETE", "auth/approle/role/{role}/secret-id-accessor/destroy", controlBody, commit, token, vaultAPI, "auth/approle/secret-id/destroy", "Destroy a secret id by its accessor.", handle(destroySecretIDAccessor)},
		{"POST PUT", "auth/approle/tidy/secret-id", noBody, commit, token, vaultAPI, "auth/approle/tidy", "Remove expired secret ids now.", handle(tidySecretIDs)},

		// AppRole: single settings of a role.
		{"GET", "auth/approle/role/{role}/policies", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: the policies.", readRoleSetting("token_policies")},
		{"POST PUT", "auth/approle/role/{role}/policies", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: the policies.", writeRoleSetting("token_policies")},
		{"DELETE", "auth/approle/role/{role}/policies", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: the policies.", clearRoleSetting("token_policies")},
		{"GET", "auth/approle/role/{role}/bind-secret-id", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: whether logins need a secret id.", readRoleSetting("bind_secret_id")},
		{"POST PUT", "auth/approle/role/{role}/bind-secret-id", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: whether logins need a secret id.", writeRoleSetting("bind_secret_id")},
		{"DELETE", "auth/approle/role/{role}/bind-secret-id", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: whether logins need a secret id.", clearRoleSetting("bind_secret_id")},
		{"GET", "auth/approle/role/{role}/secret-id-bound-cidrs", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: where logins may come from.", readRoleSetting("secret_id_bound_cidrs")},
		{"POST PUT", "auth/approle/role/{role}/secret-id-bound-cidrs", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: where logins may come from.", writeRoleSetting("secret_id_bound_cidrs")},
		{"DELETE", "auth/approle/role/{role}/secret-id-bound-cidrs", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: where logins may come from.", clearRoleSetting("secret_id_bound_cidrs")},
		{"GET", "auth/approle/role/{role}/secret-id-num-uses", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: how many uses a secret id has.", readRoleSetting("secret_id_num_uses")},
		{"POST PUT", "auth/approle/role/{role}/secret-id-num-uses", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: how many uses a secret id has.", writeRoleSetting("secret_id_num_uses")},
		{"DELETE", "auth/approle/role/{role}/secret-id-num-uses", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: how many uses a secret id has.", clearRoleSetting("secret_id_num_uses")},
		{"GET", "auth/approle/role/{role}/secret-id-ttl", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: how long a secret id lives.", readRoleSetting("secret_id_ttl")},
		{"POST PUT", "auth/approle/role/{role}/secret-id-ttl", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: how long a secret id lives.", writeRoleSetting("secret_id_ttl")},
		{"DELETE", "auth/approle/role/{role}/secret-id-ttl", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: how long a secret id lives.", clearRoleSetting("secret_id_ttl")},
		{"GET", "auth/approle/role/{role}/token-ttl", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: how long a token lives.", readRoleSetting("token_ttl")},
		{"POST PUT", "auth/approle/role/{role}/token-ttl", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: how long a token lives.", writeRoleSetting("token_ttl")},
		{"DELETE", "auth/approle/role/{role}/token-ttl", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: how long a token lives.", clearRoleSetting("token_ttl")},
		{"GET", "auth/approle/role/{role}/token-max-ttl", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: how long a token lives at most.", readRoleSetting("token_max_ttl")},
		{"POST PUT", "auth/approle/role/{role}/token-max-ttl", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: how long a token lives at most.", writeRoleSetting("token_max_ttl")},
		{"DELETE", "auth/approle/role/{role}/token-max-ttl", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: how long a token lives at most.", clearRoleSetting("token_max_ttl")},
		{"GET", "auth/approle/role/{role}/token-num-uses", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: how many uses a token has.", readRoleSetting("token_num_uses")},
		{"POST PUT", "auth/approle/role/{role}/token-num-uses", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: how many uses a token has.", writeRoleSetting("token_num_uses")},
		{"DELETE", "auth/approle/role/{role}/token-num-uses", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: how many uses a token has.", clearRoleSetting("token_num_uses")},
		{"GET", "auth/approle/role/{role}/token-bound-cidrs", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: where tokens may be used from.", readRoleSetting("token_bound_cidrs")},
		{"POST PUT", "auth/approle/role/{role}/token-bound-cidrs", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: where tokens may be used from.", writeRoleSetting("token_bound_cidrs")},
		{"DELETE", "auth/approle/role/{role}/token-bound-cidrs", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: where tokens may be used from.", clearRoleSetting("token_bound_cidrs")},
		{"GET", "auth/approle/role/{role}/period", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: the period of tokens.", readRoleSetting("token_period")},
		{"POST PUT", "auth/approle/role/{role}/period", controlBody, commit, token, vaultAPI, "auth/approle/role/set", "Set of a role: the period of tokens.", writeRoleSetting("token_period")},
		{"DELETE", "auth/approle/role/{role}/period", noBody, commit, token, vaultAPI, "auth/approle/role/clear", "Set to the default: the period of tokens.", clearRoleSetting("token_period")},
		{"GET", "auth/approle/role/{role}/local-secret-ids", noBody, quick, token, vaultAPI, "auth/approle/role/read", "Of a role: that its secret ids are not local.", readRoleSetting("local_secret_ids")},
	}
}
