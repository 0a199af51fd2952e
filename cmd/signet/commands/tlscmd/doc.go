// Package tlscmd implements "signet tls", which makes a CA and certificates for the nodes' API. It
// works on local files, contacts no server, and never overwrites a file. [Source] provides the same certificates
// to "signet operator prepare".
//
// Start reading at [NewCommand].
package tlscmd
