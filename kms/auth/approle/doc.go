// Package approle is the AppRole auth method: roles, secret ids, and the login with them. The same
// credentials authenticate single requests by HTTP Basic, and are the secrets of OAuth clients.
//
// It builds no token and writes no audit record of a login; package auth does that for every method.
//
// Secret ids are stored only as keyed hashes. Checking credentials does the same work whether or not
// the role id exists, and all failures look the same to the client.
//
// Start reading at [Service.Login].
package approle
