// Package kmstest runs a real single-node cluster in a temporary directory, for testing the
// packages under kms.
//
// It mocks nothing and does not use HTTP; for tests of the API, see test/e2e. Because kmstest
// imports the packages under test, a test that uses it must be outside its package, such as in
// transit/transittest; see kms/DESIGN.md.
//
// Nodes share no state, so tests can run in parallel. Helpers use the root token unless documented
// otherwise. A helper that does not return an error fails the test instead.
//
// Start reading at [NewNode] and [Node.RootCall].
package kmstest
