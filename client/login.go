package client

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// authMount is the mount of one auth method.
type authMount struct {
	c     *Client
	mount string // path below auth/
}

// authAt returns a mount such as "ci" or "auth/ci".
func (c *Client) authAt(mount string) authMount {
	return authMount{c, strings.TrimPrefix(strings.Trim(mount, "/"), "auth/")}
}

func (m authMount) path(names ...string) (string, error) {
	return join("auth", append(strings.Split(m.mount, "/"), names...)...)
}

// login sends cl, which has a credential, to a path of the mount, and returns the new token.
func (m authMount) login(ctx context.Context, cl call, names ...string) (_ *wire.Auth, err error) {
	if cl.path, err = m.path(names...); err != nil {
		return nil, err
	}
	cl.method, cl.mutates, cl.noToken, cl.unkeyed = http.MethodPut, true, true, true
	var env wire.Envelope[*struct{}]
	if err := m.c.do(ctx, cl, &env); err != nil {
		return nil, err
	}
	m.c.warnAll(env.Warnings, env.WarningSubcodes...)
	if env.Auth == nil || env.Auth.ClientToken.Reveal() == "" {
		return nil, cl.badResponse("missing token")
	}
	return env.Auth, nil
}

func (m authMount) change(ctx context.Context, method string, body any, names ...string) error {
	path, err := m.path(names...)
	if err != nil {
		return err
	}
	return m.c.run(ctx, call{method: method, path: path, mutates: true, body: body})
}

func (m authMount) list(ctx context.Context, name string) ([]string, error) {
	path, err := m.path(name)
	if err != nil {
		return nil, err
	}
	return list(ctx, m.c, path)
}

// fetchAt sends cl to a path of the mount, and returns the response's data.
func fetchAt[T any](ctx context.Context, m authMount, cl call, names ...string) (data T, err error) {
	if cl.path, err = m.path(names...); err != nil {
		return data, err
	}
	return fetch[T](ctx, m.c, cl)
}

// ExternalAuth has the calls that [JWTAuth], [KubernetesAuth] and [CertAuth] share. Its type parameters
// are the method's requests and responses.
type ExternalAuth[ConfigRequest, ConfigData, RoleRequest, RoleData any] struct {
	authMount
	roles string // path of the roles below the mount
}

// WriteConfig replaces the mount's settings.
func (a ExternalAuth[ConfigRequest, _, _, _]) WriteConfig(ctx context.Context, req ConfigRequest) error {
	return a.change(ctx, http.MethodPost, req, "config")
}

// ReadConfig returns the mount's settings without their secrets. If the method needs settings and has
// none, the error matches [ErrNotFound].
func (a ExternalAuth[_, ConfigData, _, _]) ReadConfig(ctx context.Context) (ConfigData, error) {
	return fetchAt[ConfigData](ctx, a.authMount, call{method: http.MethodGet}, "config")
}

// WriteRole creates a role, or updates an existing one with the fields set in req.
func (a ExternalAuth[_, _, RoleRequest, _]) WriteRole(ctx context.Context, name string, req RoleRequest) error {
	return a.change(ctx, http.MethodPost, req, a.roles, name)
}

// ReadRole describes a role, or returns an error that matches [ErrNotFound].
func (a ExternalAuth[_, _, _, RoleData]) ReadRole(ctx context.Context, name string) (RoleData, error) {
	return fetchAt[RoleData](ctx, a.authMount, call{method: http.MethodGet}, a.roles, name)
}

// ListRoles returns the names of all roles, sorted.
func (a ExternalAuth[_, _, _, _]) ListRoles(ctx context.Context) ([]string, error) {
	return a.list(ctx, a.roles)
}

// DeleteRole removes a role. Its tokens stay valid until they expire, but cannot be renewed.
func (a ExternalAuth[_, _, _, _]) DeleteRole(ctx context.Context, name string) error {
	return a.change(ctx, http.MethodDelete, nil, a.roles, name)
}

// Explain reports which rules of a role a credential passes, and issues no token. A credential that a
// login would refuse is no error. It requires update on the mount's path "explain" and read on the role.
func (a ExternalAuth[_, _, _, _]) Explain(ctx context.Context, req wire.ExplainLoginRequest) (wire.LoginExplanation, error) {
	return fetchAt[wire.LoginExplanation](ctx, a.authMount, call{method: http.MethodPost, body: req}, "explain")
}

// optional leaves an empty value out of a request.
func optional(value string) wire.String { return wire.String{Value: value, Set: value != ""} }

// loginWithJWT is the login of the methods jwt and kubernetes.
func (m authMount) loginWithJWT(ctx context.Context, role string, jwt Secret) (*wire.Auth, error) {
	return m.login(ctx, call{body: wire.JWTLoginRequest{Role: optional(role), JWT: jwt}}, "login")
}

func (m authMount) jwtTokenSource(role string, source JWTSource) TokenSource {
	return newLoginSource(func(ctx context.Context) (*wire.Auth, error) {
		jwt, err := source(ctx)
		if err != nil {
			return nil, err
		}
		return m.loginWithJWT(ctx, role, jwt)
	}).token
}

// JWTAuth provides the endpoints of one mount of the method jwt or oidc.
type JWTAuth struct {
	ExternalAuth[wire.JWTAuthConfigRequest, wire.JWTAuthConfigData, wire.JWTRoleRequest, wire.JWTRoleData]
}

// JWTAuth returns the API for a mount such as "oidc" or "auth/github". The empty string means auth/jwt/.
func (c *Client) JWTAuth(mount string) (a JWTAuth) {
	a.authMount, a.roles = c.authAt(cmp.Or(mount, "jwt")), "role"
	return a
}

// Login exchanges another issuer's JWT for a new token. The client needs no token to call it. An empty
// role selects the mount's default_role.
func (a JWTAuth) Login(ctx context.Context, role string, jwt Secret) (*wire.Auth, error) {
	return a.loginWithJWT(ctx, role, jwt)
}

// TokenSource is like [AppRole.TokenSource]. It calls jwt for each login.
func (a JWTAuth) TokenSource(role string, jwt JWTSource) TokenSource {
	return a.jwtTokenSource(role, jwt)
}

// OIDCAuthURL begins a person's login, and returns the provider's URL for their browser. As in Vault, the
// URL is empty if the role or the redirect URI is not accepted. The client needs no token to call it.
func (a JWTAuth) OIDCAuthURL(ctx context.Context, req wire.OIDCAuthURLRequest) (string, error) {
	cl := call{method: http.MethodPost, body: req, noToken: true, neverWrapped: true}
	data, err := fetchAt[wire.OIDCAuthURLData](ctx, a.authMount, cl, "oidc", "auth_url")
	return data.AuthURL, err
}

// OIDCCallback finishes a person's login with the state and code that the provider sent to the redirect
// URI. A code works once, so the call is retried only if an attempt certainly had no effect.
func (a JWTAuth) OIDCCallback(ctx context.Context, req wire.OIDCCallbackRequest) (*wire.Auth, error) {
	return a.login(ctx, call{body: req}, "oidc", "callback")
}

// KubernetesAuth provides the endpoints of one mount of the method kubernetes.
type KubernetesAuth struct {
	ExternalAuth[wire.KubernetesConfigRequest, wire.KubernetesConfigData, wire.KubernetesRoleRequest, wire.KubernetesRoleData]
}

// KubernetesAuth returns the API for a mount such as "prod" or "auth/prod". The empty string means
// auth/kubernetes/.
func (c *Client) KubernetesAuth(mount string) (a KubernetesAuth) {
	a.authMount, a.roles = c.authAt(cmp.Or(mount, "kubernetes")), "role"
	return a
}

// Login exchanges a service account's JWT for a new token. The client needs no token to call it.
func (a KubernetesAuth) Login(ctx context.Context, role string, jwt Secret) (*wire.Auth, error) {
	return a.loginWithJWT(ctx, role, jwt)
}

// TokenSource is like [AppRole.TokenSource]. It calls jwt for each login, so [JWTFile] follows the
// kubelet's rotation of a projected token.
func (a KubernetesAuth) TokenSource(role string, jwt JWTSource) TokenSource {
	return a.jwtTokenSource(role, jwt)
}
