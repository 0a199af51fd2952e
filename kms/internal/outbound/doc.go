// Package outbound is the HTTP client for servers whose address comes from the API and not from the
// configuration file: an issuer of JWTs, an OpenID provider, a Kubernetes API server.
//
// It never follows a redirect, speaks plain HTTP only to loopback on a development node, and never
// connects to a link-local or metadata address, where a cloud hands out the machine's credentials.
// Private networks are allowed, since most such servers are in one.
//
// Every request is bounded in time and size, and so is their number, because unauthenticated clients
// cause them. When requests have to wait, each [Caller] gets an equal share of the connections.
//
// HTTPS_PROXY and NO_PROXY apply. The proxy is the operator's, so its own address is not
// judged. It resolves names itself, so it must refuse those that lead to a metadata service.
//
// Start reading at [Client.Do] and [Policy.CheckAddress].
package outbound
