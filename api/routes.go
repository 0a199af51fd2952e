package api

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms"
)

// authKind specifies how a route authenticates its caller.
type authKind string

const (
	public authKind = "public" // no authentication
	token  authKind = "token"  // a valid token is required; the operation itself checks the policies
	always authKind = "always" // a valid token is required; the route works even if the audit log fails
	client authKind = "client" // a valid token or application credentials; errors use the OAuth format

	tokenHolder  authKind = "holder" // an end user's access token, which the operation checks
	issuerClient authKind = "oauth"  // like client, but an issuer's OAuth clients are accepted too; see authenticateOAuth

	gateway authKind = "gateway" // the token must be in X-Vault-Token; Authorization has the end user's JWT
	shares  authKind = "shares"  // a token is required, except at the node itself; see authenticateHolder
)

// route is one row of the route table. Its zero values are the usual and the safe ones.
type route struct {
	methods string // HTTP methods, separated by spaces; LIST also matches GET ?list=true
	pattern string // path below /v1/ unless it begins with a slash, with {variables}
	action  string // name in package audit/operation; labels metrics, and the record of a request whose body is refused
	doc     string // description in the OpenAPI document and the API reference
	serve   handler

	auth authKind // token if it is empty
	// Vault is true if Vault has this route too. Unknown fields then get a warning instead of an error.
	vault bool
	// Body is the size limit of the request body, in bytes. By default it is [ControlBody] if the route
	// takes POST or PUT, and otherwise [NoBody].
	body int64
	// Timeout is the timeout of the request's context. By default it is [Commit] if the route takes POST,
	// PUT, or DELETE, and otherwise [Quick].
	timeout time.Duration
}

// Area is a part of the route table, and of the API reference.
type Area struct {
	Name   string
	Routes []*route
}

// NewArea joins groups of routes, and fills in their defaults.
func NewArea(name string, groups ...[]*route) Area {
	area := Area{Name: name, Routes: slices.Concat(groups...)}
	for _, r := range area.Routes {
		r.setDefaults()
	}
	return area
}

// setDefaults fills in the fields that the row leaves out.
func (r *route) setDefaults() {
	body, timeout := int64(noBody), quick
	if strings.Contains(r.methods, "POST") || strings.Contains(r.methods, "PUT") {
		body, timeout = controlBody, commit
	} else if strings.Contains(r.methods, "DELETE") {
		timeout = commit
	}
	r.auth, r.body, r.timeout = cmp.Or(r.auth, token), cmp.Or(r.body, body), cmp.Or(r.timeout, timeout)
}

// FullPath returns the route's path from the root.
func (r *route) FullPath() string {
	if strings.HasPrefix(r.pattern, "/") {
		return r.pattern
	}
	return "/v1/" + r.pattern
}

// noBody is the body limit for routes that take no body. Routes that stream their body also use it.
const noBody = -1

const (
	quick  = 10 * time.Second // timeout for requests that are served from memory
	commit = 15 * time.Second // timeout for requests that wait for a raft commit
	making = 45 * time.Second // timeout for requests that generate keys or set up the cluster

	streaming = 2 * time.Hour // timeout for uploads and downloads of unlimited size; see also streamIdleTimeout
)

// Areas returns the route table. If several patterns match a path, the first one wins. For a table that
// only describes the routes, k can be an empty Service.
func Areas(k *kms.Service) []Area {
	return []Area{
		NewArea("jwt", jwtRoutes(k)), // before transit, where {mount} would also match "jwt"
		NewArea("issuers", jwtIssuerRoutes(k), jwtKeyRoutes(k), foreignIssuerRoutes(k)),
		NewArea("oauth", issuerRoutes(), documentRoutes(), oauthClientRoutes(k), grantRoutes()),
		NewArea("transit", transitRoutes()),
		NewArea("keys", transitKeyRoutes(k)),
		NewArea("tokens", tokenRoutes(k), wrappingRoutes(k), consoleRoutes(k)),
		NewArea("policies", policyRoutes(k), capabilityRoutes(), quotaRoutes(k)),
		NewArea("approle", applicationRoutes(k), appRoleRoutes(k), appRoleSettingRoutes()),
		NewArea("logins", jwtAuthRoutes(k), kubeAuthRoutes(k), certAuthRoutes(k)),
		NewArea("mounts", mountRoutes(k)),
		NewArea("seal", sealRoutes(k), ceremonyRoutes(k)),
		NewArea("cluster", monitoringRoutes(), memberRoutes(k), backupRoutes(k)),
		NewArea("audit", auditRoutes(k), auditProofRoutes(k)),
	}
}
