// Package authapi has the routes that control access: tokens, logins, applications, policies, rate
// limits, response wrapping, and console sessions.
package authapi
