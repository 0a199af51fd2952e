// Package server runs the daemon: configuration, TLS, connection limits, process hardening,
// startup and shutdown. It also implements the two commands that write a stopped node's files:
// operator recover and the restore into an empty directory.
//
// It has no domain rules or HTTP handlers, which belong to packages kms and api. On platforms
// other than Linux and macOS it contains only stubs.
//
// The ready line is printed only once the node is listening. After a fatal error, the node sends
// no more responses.
//
// Start reading at runServer in server.go, then config.go.
package server
