// Says in words what a record's operation does. A test in package api requires a phrase for every route.
import { joined, named } from "../../parts/phrase.js";

// A phrase begins with its verb. {NAME} is one of `names`, or else a member of the record's fields.
// auth/* stands for every type of auth method.
const phrases = new Map(Object.entries({
  "transit/sign": "sign with {key}", "transit/verify": "check a signature with {key}", "transit/hmac": "compute an HMAC with {key}",
  "transit/encrypt": "encrypt with {key}", "transit/decrypt": "decrypt with {key}", "transit/rewrap": "re-encrypt with {key}",
  "transit/datakey": "create a data key under {key}", "transit/hash": "hash data", "transit/random": "fetch random bytes",
  "transit/export": "export key {key}", "transit/restore": "restore key {key}", "transit/wrapping-key": "read the wrapping key for imports",
  "transit/config/read": "read the key settings at {path}", "transit/config/write": "change the key settings at {path}",
  "transit/keys/list": "list the keys at {path}", "transit/keys/read": "read key {key}", "transit/keys/create": "create key {key}",
  "transit/keys/config": "configure key {key}", "transit/keys/rotate": "rotate key {key}", "transit/keys/activate": "activate {version}",
  "transit/keys/delete": "delete key {key}", "transit/keys/undelete": "undelete key {key}", "transit/keys/destroy": "destroy key {key}",
  "transit/keys/import": "import key {key}", "transit/keys/import-version": "import a version of key {key}",
  "transit/keys/state": "change a version's state in key {key}", "transit/keys/trim": "destroy old versions of key {key}",
  "transit/keys/csr": "sign a certificate request with {key}", "transit/keys/set-certificate": "set the certificate of {key}",
  "transit/reserve-encryptions": "reserve encryptions with {key}",

  "jwt/sign": "issue a JWT by {key}", "jwt/verify": "check a JWT of {key}", "jwt/decrypt": "decrypt a JWT of {key}", "jwt/spend": "use up a single-use JWT",
  "jwt/authorize": "check a request's token of {key}", "jwt/introspect": "introspect a token of {key}", "jwt/userinfo": "fetch UserInfo from {key}",
  "jwt/revoke": "revoke JWTs of {key}", "jwt/revocation": "revoke a token of {key}", "jwt/status": "look up the history of a JWT of {key}",
  "jwt/never-issued": "find a valid signature that no node made, of {key}", "jwt/token": "fetch an OAuth token from {key}",
  "jwt/grant": "record a user's login at {key}", "jwt/grant/replace": "change a user's grant at {key}", "jwt/grants": "list a user's grants at {key}",
  "jwt/jwks": "read an issuer's public keys", "jwt/discovery": "read an issuer's metadata", "jwt/preflight": "send a CORS preflight request",
  "jwt/issuers/list": "list the issuers", "jwt/issuers/read": "read issuer {key}", "jwt/issuers/write": "write issuer {key}",
  "jwt/issuers/delete": "delete issuer {key}", "jwt/issuers/undelete": "undelete issuer {key}", "jwt/issuers/state": "change a version's state in issuer {key}",
  "jwt/profiles/list": "list the profiles of {issuer}", "jwt/profiles/read": "read profile {name} of {issuer}",
  "jwt/profiles/write": "write profile {name} of {issuer}", "jwt/profiles/delete": "delete profile {name} of {issuer}",
  "jwt/clients/list": "list the clients of {issuer}", "jwt/clients/read": "read client {name} of {issuer}",
  "jwt/clients/write": "write client {name} of {issuer}", "jwt/clients/delete": "delete client {name} of {issuer}",
  "jwt/rotate": "rotate {key}", "jwt/rotation/read": "read the schedule of {key}", "jwt/rotation/cancel": "cancel the rotation of {key}",
  "jwt/rotation/activate": "activate {version}", "jwt/activate": "activate {version}", "jwt/unpublish": "stop publishing {version}",
  "jwt/compromise": "report a compromised key of {key}",
  "jwt/versions/read": "read a public key of {key}", "jwt/versions/write": "change the kid, iss or certificate of {version}",
  "jwt/foreign/list": "list the foreign issuers", "jwt/foreign/read": "read foreign issuer {key}",
  "jwt/foreign/write": "write foreign issuer {key}", "jwt/foreign/delete": "delete foreign issuer {key}",

  "auth/*/login": "log in at {path}", "auth/*/oidc/auth_url": "begin a login at {path}", "auth/*/explain": "test a login at {path}",
  "auth/*/oidc/callback": "log in at {path}",
  "auth/*/config/read": "read the login settings at {path}", "auth/*/config/write": "change the login settings at {path}",
  "auth/*/role/list": "list the roles at {path}", "auth/*/role/read": "read {type} role {name}", "auth/*/role/write": "write {type} role {name}",
  "auth/*/role/delete": "delete {type} role {name}", "auth/*/role/set": "change a setting of role {name}", "auth/*/role/clear": "reset a setting of role {name}",
  "auth/*/role-id/read": "read the role id of {name}", "auth/*/role-id/write": "change the role id of {name}",
  "auth/*/secret-id/create": "create a secret id for {name}", "auth/*/secret-id/list": "list the secret ids of {name}",
  "auth/*/secret-id/lookup": "look up a secret id of {name}", "auth/*/secret-id/destroy": "destroy a secret id of {name}",
  "auth/approle/tidy": "remove expired secret ids", "auth/approle/use": "spend a use of a secret id",
  "auth/*/crl/list": "list the CRLs at {path}", "auth/*/crl/read": "read CRL {name}", "auth/*/crl/write": "write CRL {name}", "auth/*/crl/delete": "delete CRL {name}",
  "auth/token/create": "create a service token", "auth/token/lookup": "look up a service token", "auth/token/renew": "renew a service token",
  "auth/token/revoke": "revoke a service token", "auth/token/use": "spend a use of a service token", "auth/token/accessors": "list the service tokens",
  "auth/token/revoke-prefix": "revoke all tokens of {prefix}",
  "auth/token/roles/list": "list the token roles", "auth/token/roles/read": "read token role {name}",
  "auth/token/roles/write": "write token role {name}", "auth/token/roles/delete": "delete token role {name}",
  "identity/applications/list": "list the applications", "identity/applications/read": "read application {name}",
  "identity/applications/write": "write application {name}", "identity/applications/delete": "delete application {name}",
  "identity/applications/block": "block application {name}", "identity/applications/unblock": "unblock application {name}",
  "sys/policy/list": "list the policies", "sys/policy/read": "read policy {name}", "sys/policy/write": "write policy {name}",
  "sys/policy/delete": "delete policy {name}", "sys/policy/check": "check a request against the policies",
  "sys/capabilities": "look up a token's rights", "sys/capabilities-accessor": "look up a token's rights", "sys/capabilities-self": "look up its own rights",
  "sys/quotas/list": "list the rate limits", "sys/quotas/read": "read rate limit {name}", "sys/quotas/write": "write rate limit {name}",
  "sys/quotas/delete": "delete rate limit {name}",
  "sys/console/session/open": "log in to the console", "sys/console/session/close": "log out of the console",
  "sys/console/session/renew": "renew a console session", "sys/console/logins": "list the ways to log in",
  "sys/wrapping/wrap": "wrap data", "sys/wrapping/unwrap": "unwrap a response", "sys/wrapping/rewrap": "rewrap a response",
  "sys/wrapping/lookup": "look up a wrapped response", "sys/wrapping/drop": "drop a wrapped response",
  "sys/wrapping/owners": "list the owners of wrapped responses", "sys/wrapping/owners/revoke": "revoke the wrapped responses of {name}",

  "sys/mounts": "read the mounts at {path}", "sys/mounts/write": "configure mount {mount}", "sys/mounts/move": "move mount {mount}",
  "sys/mounts/delete": "delete mount {mount}", "sys/mounts/undelete": "undelete mount {mount}", "sys/mounts/destroy": "destroy mount {mount}",
  "sys/health": "read the node's health", "sys/metrics": "read the metrics", "sys/leader": "look up the leader", "sys/ha-status": "list the nodes",
  "sys/init": "initialize the cluster", "sys/init-status": "check whether the cluster is initialized",
  "sys/seal": "seal the node", "sys/unseal": "enter an unseal share", "sys/unseal-reset": "discard the shares entered so far",
  "sys/seal-status": "read the seal's state", "sys/verify-share": "check a share", "sys/migrate-seal": "migrate the seal",
  "sys/key-status": "read the barrier key's state", "sys/rotate": "rotate the barrier key", "sys/rotate/config": "set the barrier key's schedule",
  "sys/generate-root/start": "begin a root token ceremony", "sys/generate-root/share": "enter a share for a root token",
  "sys/generate-root/status": "read the root token ceremony's state", "sys/generate-root/cancel": "cancel the root token ceremony",
  "sys/generate-root/finish": "create a root token", "sys/generate-root/end": "end the root token ceremony",
  "sys/rekey/start": "begin a rekey", "sys/rekey/share": "enter a share for a rekey", "sys/rekey/status": "read the rekey's state",
  "sys/rekey/cancel": "cancel the rekey", "sys/rekey/verify": "confirm a new share", "sys/rekey/verify-restart": "restart the confirmation of new shares",
  "sys/rekey/result": "fetch the rekey's result", "sys/rekey/redeliver": "fetch the new shares again", "sys/rekey/finish": "finish the rekey",
  "sys/rekey/end": "end the rekey", "sys/rekey/re-encrypt": "re-encrypt the stored keys",
  "sys/step-down": "hand over the leadership", "sys/storage/raft/configuration": "list the nodes",
  "sys/storage/raft/join": "join a cluster", "sys/storage/raft/admit": "admit node {node_id}", "sys/storage/raft/remove-peer": "remove node {node_id}",
  "sys/storage/raft/promote": "promote node {node_id}", "sys/storage/raft/demote": "demote node {node_id}", "cluster/promote": "promote node {node_id}",
  "sys/storage/raft/join-token": "create a join token for node {node_id}", "sys/storage/raft/standing-join-token": "create a standing join token",
  "sys/storage/raft/join-token/list": "list the join tokens", "sys/storage/raft/join-token/delete": "delete join token {name}",
  "sys/storage/raft/autopilot/state": "read autopilot's state", "sys/storage/raft/autopilot/configuration": "set autopilot's configuration",
  "sys/storage/raft/snapshot": "download a backup", "sys/storage/raft/snapshots": "list the backups", "sys/storage/raft/snapshot-verify": "check a backup",
  "sys/storage/raft/snapshot-status": "read the state of restores", "sys/storage/raft/restore": "restore the whole cluster from a backup",
  "sys/storage/raft/restored": "list the keys that a restore suspended", "sys/storage/raft/restored/enable": "enable keys that a restore suspended",
  "sys/storage/raft/tombstones": "download the tombstones",
  "cluster/level": "raise the feature level", "cluster/address": "change a node's address", "cluster/ca": "update the cluster's CA",
  "node/seal": "seal itself", "node/stop": "stop", "node/snapshot": "write a backup", "node/restore": "restore a backup", "node/recover": "recover the cluster",

  "sys/audit/search": "search this log", "sys/audit/count": "count records of this log", "sys/audit/inventory": "list keys and root tokens for a report",
  "audit/question": "search this log", "sys/audit-hash": "hash a value for a search", "sys/audit-rotate": "begin a new log file",
  "sys/audit-log/trees": "list the logs' hash trees", "sys/audit-log/checkpoint": "fetch new checkpoints", "sys/audit-log/receipt": "fetch a receipt {record}",
  "sys/audit-log/verify": "run a verification of the logs", "sys/audit-log/consistency": "fetch a consistency proof",
  "sys/audit-log/acknowledge": "acknowledge {findings}", "sys/audit-tiles/checkpoint": "read a log's checkpoint", "sys/audit-tiles/tile": "read a tile of a hash tree",
  "audit/open": "open its log", "audit/prune": "prune its log", "audit/tree": "begin a new hash tree after {previous_origin}",
  "alarm/raised": "raise the alarm {alarm}", "alarm/cleared": "clear the alarm {alarm}",
}));

const nameOf = (value) => value && named(value);
const collection = /^(?:jwt\/issuers\/[^/]+|identity|auth\/[^/]+|sys\/(?:policies|quotas|wrapping|storage\/raft)|sys(?=\/policy\/))\/[^/]+\/(.+)/;

// Where a record does not name its object, or is of another mount than the default one, the path says more.
export function keyOf(r) {
  const name = r.issuer ? [r.issuer, r.profile].filter(Boolean).join("/") : r.key;
  return nameOf(/^(transit|jwt)\//.test(r.path) && name || (r.path ?? name));
}

const names = {
  key: keyOf,
  path: (r) => nameOf(r.path),
  type: (r) => r.operation.split("/")[1],
  issuer: (r) => nameOf(/^jwt\/issuers\/([^/]+)/.exec(r.path)?.[1] ?? r.issuer),
  mount: (r) => nameOf(r.fields?.mount ?? r.path),
  prefix: (r) => nameOf(r.fields?.prefix ?? r.path),
  name(r) {
    const [area, type] = r.operation.split("/"), rest = collection.exec(r.path)?.[1];
    if (!rest || area === "auth" && !r.path.startsWith(`auth/${type}/`)) return nameOf(r.path);
    return named(area === "sys" ? rest : rest.split("/")[0]);
  },
  version: (r) => r.key_version && r.key ? joined([`version ${r.key_version} of `, keyOf(r)]) : joined(["a version of ", keyOf(r)]),
  record: ({ fields: f }) => f?.of_seq && joined([`for record ${f.of_seq} of node `, named(f.of_node)]),
  findings: ({ fields: f }) => f?.findings ? `${f.findings.includes(" ") ? "findings" : "finding"} ${f.findings.replaceAll(" ", ", ")}` : "findings",
};

function templateOf(r) {
  if (r.fields?.unwrapped) return "fetch the JWT for a token of {key}";
  if (r.operation === "jwt/revoke" && r.claims?.family) return "end a login at {key}";
  if (r.operation === "sys/unseal" && r.display_name === "unattended") return "unseal the node";
  if (r.path === "sys/quotas/config" && r.operation) return `${r.method === "GET" ? "read" : "change"} the settings of rate limits`;
  const known = phrases.get(r.operation) ?? phrases.get(r.operation?.replace(/^auth\/[^/]+/, "auth/*"));
  if (!known) return r.path && `${r.method === "GET" ? "read" : "call"} {path}`; // such as a request that was refused before it had an operation
  return r.method === "GET" ? known.replace(/^set /, "read ") : known;
}

const irregular = new Map(Object.entries({
  read: "read", set: "set", reset: "reset", write: "wrote", run: "ran", begin: "began", find: "found", send: "sent", spend: "spent",
  log: "logged", stop: "stopped", drop: "dropped", admit: "admitted", cancel: "cancelled", wrap: "wrapped", unwrap: "unwrapped", rewrap: "rewrapped",
}));

/** Returns a phrase such as "sign with web", or with `past` "signed with web". It is absent for an unknown operation without a path. */
export function deedOf(r, past) {
  const template = templateOf(r)?.replace(/^[\w-]+/, (verb) => past ? irregular.get(verb) ?? verb.replace(/e?$/, "ed") : verb);
  return template && joined(template.split(/ \{(\w+)\}/).map((part, i) => {
    const value = i % 2 && (names[part] ? names[part](r) : nameOf(r.fields?.[part]));
    return i % 2 ? value && joined([" ", value]) : part;
  }));
}
