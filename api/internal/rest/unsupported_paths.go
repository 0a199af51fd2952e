package rest

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
)

// unsupportedPath is a group of paths that people try and Signet does not have, with what to do instead.
type unsupportedPath struct {
	// paths are prefixes, separated by spaces. They are below /v1/ unless they begin with a slash.
	// "+" is any one segment, and MOUNT the path of a transit mount.
	paths  string
	advice string
}

const issuerPaths = "an issuer's endpoints are /issuers/ISSUER/ followed by token, revoke, introspect, " +
	"userinfo, jwks.json or .well-known/openid-configuration, " +
	"and /.well-known/oauth-authorization-server/issuers/ISSUER"

// unsupportedPaths lists the endpoints of Vault and OpenBao that Signet lacks, and the paths that other servers
// have for what Signet keeps elsewhere. The first match wins. Only a request without a route, or
// without a mount, is looked up here.
func unsupportedPaths() []unsupportedPath {
	return []unsupportedPath{
		{"sys/leases/renew sys/renew",
			"Signet has no leases; renew a token at auth/token/renew or auth/token/renew-accessor"},
		{"sys/leases/tidy auth/token/tidy",
			"Signet has no tidy for tokens and leases, and needs none: expired tokens are removed automatically"},
		{"sys/leases/revoke sys/leases/revoke-prefix sys/leases/revoke-force sys/revoke sys/revoke-prefix " +
			"sys/revoke-force",
			"Signet has no leases; revoke one token at auth/token/revoke-accessor, or all tokens of a login " +
				"path at sys/leases/revoke-prefix/PATH; " +
				"signet application block stops an application's tokens immediately"},
		{"sys/leases",
			"Signet has no leases; list tokens at auth/token/accessors, and look one up at auth/token/lookup-accessor"},
		{"sys/tools", "Signet has no sys/tools; use transit/random and transit/hash"},
		{"sys/audit-hash",
			"Signet has one audit log, and no hashes by audit device; use sys/audit-hash without a name"},
		{"sys/config/auditing", "Signet has no sys/config/auditing: the fields of an audit record are fixed"},
		{"sys/config/cors",
			"Signet has no CORS settings: an issuer's documents and its token, revoke, and userinfo endpoints " +
				"allow every origin, and other paths none"},
		{"sys/config/control-group sys/control-group",
			"Signet has no control groups; restrict the path with an ACL policy"},
		{"sys/config", "Signet has no sys/config; a node's settings are in its configuration file"},
		{"sys/loggers sys/monitor",
			"Signet has no sys/loggers or sys/monitor; a node logs to stderr, and SIGHUP reloads log_level " +
				"from its configuration file"},
		{"sys/pprof sys/host-info sys/in-flight-req",
			"Signet has no sys/pprof, sys/host-info or sys/in-flight-req; read sys/metrics"},
		{"sys/plugins",
			"Signet has no plugins: transit and its auth methods are built in; enable them at sys/mounts/PATH " +
				"and sys/auth/PATH"},
		{"sys/namespaces", "Signet has no namespaces; give each team its own mount and policies"},
		{"sys/policies/password", "Signet has no password policies; transit/random gives random bytes"},
		{"sys/policies/egp sys/policies/rgp", "Signet has no Sentinel policies; use ACL policies at sys/policies/acl"},
		{"sys/quotas/lease-count",
			"Signet has no lease count quotas; limit the rate of logins at sys/quotas/rate-limit"},
		{"sys/mfa identity/mfa",
			"Signet has no MFA; people log in with oidc, whose provider can ask for a second factor"},
		{"sys/locked-users", "Signet has no user lockout; limit the rate of logins at sys/quotas/rate-limit"},
		{"sys/replication",
			"Signet has no replication between clusters; join a node as a non-voter, or save backups from " +
				"sys/storage/raft/snapshot"},
		{"sys/storage/raft/snapshot-auto",
			"Signet has no snapshot-auto; the snapshots block of the configuration file schedules backups, " +
				"and sys/storage/raft/snapshots lists them"},
		{"sys/storage/raft/bootstrap",
			"Signet has no raft bootstrap, so Vault's nodes cannot join it; a Signet node joins with signet " +
				"operator raft join"},
		{"sys/raw", "Signet has no sys/raw; sys/storage/raft/snapshot saves an encrypted backup"},
		{"sys/managed-keys", "Signet has no managed keys; import a key at transit/keys/NAME/import"},
		{"sys/sealwrap sys/seal-backend-status",
			"Signet has no seal wrapping or per-seal status; read sys/seal-status, and change the seals at " +
				"sys/migrate-seal"},
		{"sys/rekey/backup sys/rekey/recovery-key-backup sys/rekey-recovery-key/backup sys/rotate/+/backup",
			"Signet has no backup of shares; each holder keeps their own"},
		{"sys/generate-root sys/decode-token",
			"Signet has no such step of generate-root; begin at sys/generate-root/attempt, send shares to " +
				"sys/generate-root/update, " +
				"and decode the token with the client"},
		{"sys/internal/ui/mounts", "Signet has no sys/internal/ui/mounts; read sys/mounts and sys/auth"},
		{"sys/internal/specs", "the OpenAPI document is at sys/internal/specs/openapi"},
		{"sys/internal/counters sys/billing sys/reporting",
			"Signet has no client counts or billing; sys/audit/count counts requests"},
		{"sys/internal", "Signet has no sys/internal, which Vault's own web UI needs; the console is at /ui/"},
		{"sys/license sys/activation-flags sys/experiments",
			"Signet has no license, activation flags or experiments: nothing needs to be turned on"},
		{"sys/version-history", "Signet has no version history; sys/health shows the running version"},
		{"sys/events", "Signet has no event subscriptions; follow the audit log at sys/audit/search"},
		{"sys/well-known", "Signet has no redirects of well-known paths; " + issuerPaths},
		{"identity/oidc",
			"Signet has no identity/oidc; create an issuer at jwt/issuers/ISSUER, and sign tokens at " +
				"jwt/sign/ISSUER/PROFILE; " + issuerPaths},
		{"identity/entity identity/entity-alias identity/alias identity/persona identity/group " +
			"identity/group-alias identity/lookup",
			"Signet has no entities, aliases or groups; identity/applications groups roles and their tokens"},
		{"cubbyhole/response", "Signet has no cubbyhole; unwrap a response at sys/wrapping/unwrap"},
		{"cubbyhole", "Signet has no cubbyhole; sys/wrapping/wrap stores a value for a single-use token"},
		{"auth/+/role/+/bound-cidr-list",
			"Signet has no bound-cidr-list, which Vault has deprecated; use secret-id-bound-cidrs"},
		{"auth/userpass auth/ldap auth/github auth/aws auth/azure auth/gcp auth/okta auth/radius " +
			"auth/+/login/+ auth/+/users auth/+/groups",
			"Signet has no auth methods but tokens, approle, jwt, oidc, kubernetes and cert; log in at " +
				"auth/MOUNT/login"},
		{"MOUNT/keys/+/sign MOUNT/keys/+/verify MOUNT/keys/+/encrypt MOUNT/keys/+/decrypt MOUNT/keys/+/rewrap " +
			"MOUNT/keys/+/hmac MOUNT/keys/+/datakey MOUNT/keys/+/export",
			"to use a key, put the operation before its name, without keys/: sign/NAME, encrypt/NAME, " +
				"datakey/plaintext/NAME, export/public-key/NAME"},
		{"transit/import transit/import_version transit/trim transit/csr transit/set-certificate " +
			"transit/undelete transit/state",
			"to manage a key, put the operation after its name: keys/NAME/import, keys/NAME/trim, keys/NAME/csr"},
		{"MOUNT/byok-export",
			"Signet has no byok-export: private keys never leave Signet; generate the key elsewhere, and " +
				"import it into both servers"},
		{"MOUNT/cache-config",
			"Signet has no cache-config: its cache of keys needs no settings, so leave this step out"},
		{"MOUNT/cmac", "Signet has no CMAC; use hmac"},
		{"MOUNT/datakeys MOUNT/derivedkeys MOUNT/derive-key",
			"Signet has no datakeys, derivedkeys or derive-key; datakey/plaintext/NAME and " +
				"datakey/wrapped/NAME give one data key each"},
		{"MOUNT/keys/+/soft-delete MOUNT/keys/+/soft-delete-restore",
			"Signet has no soft-delete; DELETE of a key has a grace period, in which keys/NAME/undelete " +
				"brings it back"},
		{"secret kv +/data +/metadata +/subkeys",
			"Signet has no KV engine, and stores no secrets; encrypt them at transit/encrypt/NAME, and store " +
				"the ciphertext yourself"},
		{"pki pki_int pki-int +/issue +/root/generate +/intermediate",
			"Signet has no PKI engine; transit/keys/NAME/csr makes a request for your CA, and set-certificate " +
				"stores the certificate"},
		{"database ssh totp aws azure gcp consul nomad rabbitmq ldap kubernetes transform +/creds +/static-creds",
			"Signet has no secrets engine other than transit; keep this engine in Vault"},
		{"keys sign verify encrypt decrypt rewrap hmac datakey", "the path must begin with a mount, such as transit/"},
		{"MOUNT/datakey", "to generate a data key, use datakey/plaintext/NAME or datakey/wrapped/NAME"},
		{"transit/rotate", "to rotate a key, use keys/NAME/rotate"},
		{"auth/token/login",
			"a token needs no login; send it in X-Vault-Token, and check it at auth/token/lookup-self"},
		{"jwt/token jwt/jwks jwt/issuers/+/jwks.json jwt/issuers/+/.well-known /token /oauth /oauth2 " +
			"/.well-known /jwks /jwks.json", issuerPaths},
		{"/issuers/+/authorize /authorize",
			"Signet has no authorization endpoint; your own login server provides it, and records the consent at " +
				"/v1/jwt/grant/ISSUER/PROFILE; the issuer's discovery document names it in authorization_endpoint"},
		{"/issuers/+/userinfo /userinfo",
			"an issuer's UserInfo endpoint is /issuers/ISSUER/userinfo, and has no paths below it; " +
				"its response contains all of the user's claims, including any email address"},
		{"/health /healthz /livez /readyz /ready health sys/status", "to check a node's health, use /v1/sys/health"},
		{"/ui", "the console is disabled on this node, because its configuration has ui = false"},
	}
}

// adviceForUnsupported returns the advice for a request's path, or "".
func adviceForUnsupported(path string) string {
	path = strings.TrimPrefix(path, "/v1/")
	given := leadingSegments(path)
	atMount := given
	if _, rest, ok := mountpath.CutTransit(path); ok {
		atMount = leadingSegments("MOUNT/" + rest)
	}
	for _, u := range unsupportedPaths() {
		for prefix := range strings.FieldsSeq(u.paths) {
			want := strings.Split(prefix, "/")
			if hasSegments(given, want) || hasSegments(atMount, want) {
				return u.advice
			}
		}
	}
	return ""
}

// leadingSegments splits a path. What follows the segments of the longest route stays in one piece.
func leadingSegments(path string) []string { return strings.SplitN(path, "/", 12) }

func hasSegments(path, prefix []string) bool {
	return len(path) >= len(prefix) && slices.EqualFunc(path[:len(prefix)], prefix, func(got, want string) bool {
		if want == "+" {
			return got != ""
		}
		return got == want
	})
}
