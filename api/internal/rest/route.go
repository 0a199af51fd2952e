package rest

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Auth specifies how a route authenticates its caller.
type Auth string

const (
	Public   Auth = "public" // no authentication
	ByToken  Auth = "token"  // a valid token is required; the operation itself checks the policies
	Always   Auth = "always" // a valid token is required; the route works even if the audit log fails
	ByClient Auth = "client" // a valid token or application credentials; errors use the OAuth format

	ByAccessToken  Auth = "holder" // an end user's access token, which the operation checks
	ByIssuerClient Auth = "oauth"  // like ByClient, but an issuer's OAuth clients are accepted too; see authenticateOAuth

	ByGateway Auth = "gateway" // the token must be in X-Vault-Token; Authorization has the end user's JWT
	ByShares  Auth = "shares"  // a token is required, except at the node itself; see authenticateHolder
)

// Route is one row of the route table. Its zero values are the usual and the safe ones.
type Route struct {
	Methods   string // HTTP methods, separated by spaces; LIST also matches GET ?list=true
	Path      string // path below /v1/ unless it begins with a slash, with {variables}
	Operation string // name in package audit/operation; labels metrics, and the record of a request whose body is refused
	Summary   string // description in the OpenAPI document and the API reference
	Handler   Handler

	Auth Auth // token if it is empty
	// Vault is true if Vault has this route too. Unknown fields then get a warning instead of an error.
	Vault bool
	// Body is the size limit of the request body, in bytes. By default it is [ControlBody] if the route
	// takes POST or PUT, and otherwise [NoBody].
	Body int64
	// Timeout is the timeout of the request's context. By default it is [Commit] if the route takes POST,
	// PUT, or DELETE, and otherwise [Quick].
	Timeout time.Duration
}

// Area is a part of the route table, and of the API reference.
type Area struct {
	Name   string
	Routes []*Route
}

// NewArea joins groups of routes, and fills in their defaults.
func NewArea(name string, groups ...[]*Route) Area {
	area := Area{Name: name, Routes: slices.Concat(groups...)}
	for _, r := range area.Routes {
		r.setDefaults()
	}
	return area
}

// setDefaults fills in the fields that the row leaves out.
func (r *Route) setDefaults() {
	body, timeout := int64(NoBody), Quick
	if strings.Contains(r.Methods, "POST") || strings.Contains(r.Methods, "PUT") {
		body, timeout = ControlBody, Commit
	} else if strings.Contains(r.Methods, "DELETE") {
		timeout = Commit
	}
	r.Auth, r.Body, r.Timeout = cmp.Or(r.Auth, ByToken), cmp.Or(r.Body, body), cmp.Or(r.Timeout, timeout)
}

// FullPath returns the route's path from the root.
func (r *Route) FullPath() string {
	if strings.HasPrefix(r.Path, "/") {
		return r.Path
	}
	return "/v1/" + r.Path
}

// NoBody is the body limit for routes that take no body. Routes that stream their body also use it.
const NoBody = -1

const (
	Quick  = 10 * time.Second // timeout for requests that are served from memory
	Commit = 15 * time.Second // timeout for requests that wait for a raft commit
	Making = 45 * time.Second // timeout for requests that generate keys or set up the cluster

	Streaming = 2 * time.Hour // timeout for uploads and downloads of unlimited size; see also streamIdleTimeout
)
