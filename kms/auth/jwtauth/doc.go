// Package jwtauth implements the auth methods jwt and oidc, which differ only in their name. A role of
// the type jwt takes a JWT from the client, and one of the type oidc sends a person to an OpenID provider.
//
// It stores nothing itself and issues no token; see package external. A JWT, a code, a state and the
// client secret never reach an error or an audit record.
//
// No claim counts before the signature is verified. The issuer is always bound, and so is the audience.
//
// Start reading at [Service.Login], then [Service.AuthURL]. DESIGN.md has the trade-offs.
package jwtauth
