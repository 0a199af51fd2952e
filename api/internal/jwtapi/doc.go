// Package jwtapi has the routes for issuers and their JWTs, including the OAuth, OpenID Connect, and
// gateway endpoints.
package jwtapi
