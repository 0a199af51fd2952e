// Package tlscmd implements "signet tls", which makes a CA and certificates for the nodes' API. It
// works on local files, contacts no server, and never overwrites a file.
//
// Start reading at [NewCommand].
package tlscmd
