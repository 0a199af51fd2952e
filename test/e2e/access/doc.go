// Package access tests authentication and authorization on real daemons: tokens, policies, AppRole and JWT
// logins, response wrapping, and the proxies and gateways in front of a node. It has only tests.
package access
