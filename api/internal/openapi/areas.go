package openapi

// newDocument returns the parts of the document that don't depend on the routes.
func newDocument() *Document {
	return &Document{
		OpenAPI: "3.1.0",
		Info: map[string]any{
			"title": "Signet", "description": introduction,
			"version": "1", // of the API, as in /v1/; releases only add to it
			"license": map[string]string{"name": "Apache-2.0", "identifier": "Apache-2.0"},
		},
		Servers: []map[string]any{{
			"url": "{address}", "description": "Any node of your cluster.",
			"variables": map[string]any{"address": map[string]string{"default": "http://127.0.0.1:8200"}},
		}},
		Security: ways("token bearer"),
		Paths:    map[string]map[string]*operation{},
		Components: components{
			SecuritySchemes: securitySchemes(), Parameters: sharedParameters(), Headers: responseHeaders(),
			Schemas: map[string]*schema{},
		},
	}
}

const introduction = "The HTTP API of Signet, a key management and signing server. " +
	"These [conventions](api.md) apply to every operation:\n\n" +
	"- Every `POST` below `/v1/` can also be sent as `PUT`, except to the OAuth and gateway endpoints. " +
	"A `GET` with `?list=true` can also be sent as `LIST`.\n" +
	"- The schemas show the canonical form of each value. The server also accepts lenient forms, such as a " +
	"comma-separated string for a list.\n" +
	"- A request field's default is in its description. An optional field without a stated default is empty, 0, or " +
	"false. If an operation changes an existing object, an absent field keeps its value. " +
	"An operation that *replaces* an object says so, and resets absent fields to their defaults.\n" +
	"- Later releases may add fields to responses, so ignore the fields that you don't know.\n" +
	"- Signet rejects an escaped slash (`%2F`) in a path, and most generated clients escape path parameters. " +
	"If a value contains a slash, as the mount `team/eu`, a token's path, or a tile's index does, make your client " +
	"leave the slash as it is.\n" +
	"- The paths of an auth method are listed at its default mount, such as `auth/approle`. " +
	"For another mount, replace that part of the path."

// tagOf returns the title and introduction of an area of the route table, and reports whether it has them.
func tagOf(area string) (*tag, bool) {
	texts, ok := areaTexts[area]
	return &tag{Name: area, Title: texts[0], Description: texts[1]}, ok
}

var areaTexts = map[string][2]string{
	"jwt": {"JWTs", "These endpoints sign, verify, and revoke the JWTs of an issuer. To get started, see " +
		"[Issuing tokens](jwt/issuing-tokens.md) and [Verifying tokens](jwt/verifying-tokens.md)."},
	"issuers": {"Issuers and profiles", "An issuer has the key that signs your JWTs, and its profiles are the " +
		"templates and rules for those tokens. A [foreign issuer](jwt/foreign-issuers.md) is an external identity " +
		"provider whose tokens Signet verifies."},
	"oauth": {"OAuth and OpenID Connect", "These endpoints make an issuer an [OAuth server](oauth/oauth.md), and publish " +
		"its keys and metadata.\n\n" +
		"The paths below `/issuers/` and `/.well-known/` are not below `/v1/`. Their requests are forms, and their " +
		"responses have no envelope. Errors of the OAuth endpoints also have the fields `error` and " +
		"`error_description` (RFC 6749, section 5.2).\n\n" +
		"A confidential client sends its name and a secret ID of its role, either in HTTP Basic or as `client_id` " +
		"and `client_secret`. A public client sends only `client_id`, and can't introspect tokens. The `revoke` and " +
		"`introspect` endpoints also accept a Signet token, or a role ID and a secret ID.\n\n" +
		"Policies, rate limits, and audit records know these endpoints as `jwt/token/:issuer`, " +
		"`jwt/revocation/:issuer`, and `jwt/introspect/:issuer`. A client needs a policy only for introspection " +
		"and for [client credentials](oauth/client-credentials.md), but a `deny` rule applies to all three endpoints. " +
		"Signet ignores `Idempotency-Key` unless the caller sends a token."},
	"transit": {"Cryptographic operations", "These endpoints sign, verify, encrypt, and decrypt with " +
		"[your keys](keys/keys.md). In their paths, `mount` is the path of a transit engine, which is `transit` by default."},
	"approvals": {"Approvals", "These endpoints make a signing key require [people's approval](signing/approval-reference.md)."},
	"keys": {"Keys", "These endpoints create, rotate, import, and delete the [keys](keys/keys.md) of a transit engine. " +
		"In their paths, `mount` is the engine's path, which is `transit` by default."},
	"tokens": {"Tokens and response wrapping", "These endpoints manage the [tokens](access/service-tokens.md) that callers " +
		"send to Signet, [wrapped responses](access/response-wrapping.md), and the sessions of the web console."},
	"policies": {"Policies and rate limits", "[Policies](access/access.md) decide which paths a token may use, " +
		"and [rate limits](access/rate-limits.md) decide how often."},
	"approle": {"AppRole and applications", "A service logs in to AppRole with a role ID and a secret ID. An " +
		"[application](access/approle.md) groups the roles and tokens of one service."},
	"logins": {"JWT, OIDC, Kubernetes, and certificate logins", "These auth methods exchange an identity from " +
		"elsewhere for a Signet token. To set one up, see [Logins](access/logins.md)."},
	"mounts": {"Mounts", "These endpoints enable, configure, move, and disable the transit engines and auth " +
		"methods, which are called [mounts](access/mounts.md)."},
	"seal": {"Seal and ceremonies", "These endpoints initialize the cluster, seal and unseal a node, " +
		"and run the ceremonies that generate a root token or replace the unseal key shares (a rekey).\n\n" +
		"A ceremony exists only in one node's memory, so send all of its requests to that node. They need a token " +
		"with sudo, unless they come [from the node itself](operate/seal-reference.md#where-a-ceremony-runs): from a " +
		"loopback address or the listener's own address, with no sign of a proxy or browser.\n\n" +
		"Each step of a ceremony has several paths. On Vault's paths (`sys/generate-root`, `sys/rekey`, and " +
		"`sys/rekey-recovery-key`), responses have no envelope, and the setting `enable_unauthenticated_access` " +
		"allows requests without a token from any address. `sys/rotate/root/result` has no other path, and always " +
		"needs a token."},
	"cluster": {"Cluster, backups, and monitoring", "These endpoints manage the [nodes of a cluster](operate/cluster.md), " +
		"[save and restore backups](recover/backup-and-recovery.md), and report a node's health and metrics."},
	"audit": {"Audit log", "These endpoints [search the audit logs](security/audit-search.md) of all nodes, and " +
		"[prove that no record has changed](security/audit-proof.md)."},
}
