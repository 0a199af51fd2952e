// Package field validates and applies the fields of requests that write tokens, roles and
// credentials. It serves package auth and the packages of the auth methods, so that a setting has
// the same limits and messages in all of them.
package field
