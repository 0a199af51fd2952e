// Package jwtcmd implements the jwt, issuer, profile, client and grant commands, except jwt decode,
// which is in package offline. It reaches the server only through the SDK.
//
// Start reading at jwt.go. jwt_verify.go explains each reason for rejecting a token.
package jwtcmd
