// Package approle implements the AppRole auth method: roles, secret IDs, and logins. The same credentials authenticate
// single requests through HTTP Basic, and serve as the secrets of OAuth clients.
//
// It doesn't create a login's token or write its audit records. Package auth does that for every method.
//
// Secret IDs are stored only as HMACs. Neither the error nor the response time tells a client whether a role ID exists.
//
// Start reading at [Service.Login], and then read credentials.go. basic.go and oauth_client.go handle requests that
// come with credentials instead of a token.
package approle
