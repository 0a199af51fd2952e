package api

import (
	"slices"
	"time"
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
// Each section of docs/api.md lists its routes in this order too. The columns of a row are:
//
//	methods, pattern, body limit, timeout, authentication, API, action, documentation, handler
//
// Many handlers are service methods wrapped in an adapter from adapters.go, such as
// read(k.Sealing.KeyStatus). The others are functions of this package.
func (s *Server) routes() []*route {
	return slices.Concat(
		s.jwtRoutes(), // before transitRoutes, where {mount} would also match "jwt"
		s.grantRoutes(),
		s.transitRoutes(),
		s.sealRoutes(),
		s.memberRoutes(),
		s.backupRoutes(),
		s.mountRoutes(),
		s.monitoringRoutes(),
		s.auditProofRoutes(),
		s.policyRoutes(),
		s.quotaRoutes(),
		s.jwtIssuerRoutes(),
		s.foreignIssuerRoutes(),
		s.oauthClientRoutes(),
		s.jwtKeyRoutes(),
		s.capabilityRoutes(),
		s.consoleRoutes(),
		s.wrappingRoutes(),
		s.tokenRoutes(),
		s.transitKeyRoutes(),
		s.applicationRoutes(),
		s.appRoleRoutes(),
		s.appRoleSettingRoutes(),
		s.jwtAuthRoutes(),
		s.kubeAuthRoutes(),
		s.certAuthRoutes(),
		s.ceremonyRoutes(),
	)
}
