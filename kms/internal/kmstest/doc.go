// Package kmstest runs a real single-node cluster in a temporary directory, for testing the parts
// of kms.
//
// It mocks nothing and does not use HTTP; for tests of the API, see api/apitest. It imports every
// part of kms, so their tests must use it from an external test package, such as transit_test.
//
// Nodes share no state, so tests can run in parallel. Helpers use the root token unless documented
// otherwise. A helper without an error result fails the test on error.
//
// Start reading at [NewNode] and [Node.RootCall].
package kmstest
