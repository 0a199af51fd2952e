// Package authcmd implements the commands that manage access: login, logout, auth, token, policy,
// quota, application and approle. It reaches the server only through the SDK.
//
// Tokens and secret ids are never accepted as arguments, and are printed only when created.
//
// Start reading at auth.go. The other files are named after their commands; those of
// signet auth are method*.go and explain.go.
package authcmd
