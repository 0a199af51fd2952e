// Package apicmd implements "signet api", which sends one request to any API path.
//
// The command accepts a path and never a URL, and the SDK doesn't follow redirects. The token therefore reaches only
// the addresses in SIGNET_ADDR.
//
// Start reading at [NewCommand].
package apicmd
