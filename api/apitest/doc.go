// Package apitest runs real Signet nodes and clusters for tests. It starts each node in its own
// directory on a loopback port, initializes and unseals it, sends it requests, and stops or kills
// it. Package daemon does the building and the process handling.
//
// Nothing is mocked. The harness observes a node only through its responses, files and log.
//
// Every test ends with the checks of [Node.CheckAll]: the audit log is intact, every response has
// an audit record, every intent has an outcome, every acknowledged effect still holds, no issued
// secret appears in a file or the log, and all files are private.
//
// Start with New in node.go and Problems in check.go. The tests in this directory are the server's
// end-to-end scenarios.
package apitest
