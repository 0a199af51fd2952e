// Package apitest runs real Signet nodes and clusters for tests. Each node has its own directory
// and loopback port. A test can start, initialize, unseal, call, stop and kill a node. Building
// the binary and managing processes is left to the subpackage daemon.
//
// Nothing is mocked. The harness observes a node only through its responses, files and server log.
//
// Every test ends with the checks of [Node.CheckAll]. The audit log must be intact, with a record
// for every response and an outcome record for every intent record, and no node may find that it
// contradicts a checkpoint. Every acknowledged change must still be in effect. No issued secret may
// appear in a file or the server log, and all files must be private.
//
// Start with New in node.go and Problems in check.go. The server's end-to-end tests are in
// the subdirectories, one for each subject, and package fixture has the setup steps that they share.
package apitest
