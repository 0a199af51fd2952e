// Package jwtauth implements the jwt and oidc auth methods, which differ only in their name. With a role of the type
// jwt, the client presents a JWT. With a role of the type oidc, a person logs in at an OpenID provider.
//
// It doesn't store anything or issue tokens; package external does both. It never puts a JWT, an authorization code,
// a state, or the client secret into an error or an audit record.
//
// Its invariant is that a login needs a valid signature, the mount's issuer, and an expected audience. Before the
// signature is verified, iss only selects the keys, and no other claim is used.
//
// Start reading at [Service.Login], then [Service.AuthURL], [Service.Callback], and [Service.CheckRenewal]. A role's
// rules are in bindings.go and dates.go, and those of a person's login in oidc_flow.go. DESIGN.md explains the
// trade-offs.
package jwtauth
