// Package vectors runs the test vectors of Project Wycheproof through the HTTP API of a real node.
// It contains only tests, and is a package of its own because the vectors add 100 MB to a binary.
//
// Keys arrive by import: public keys as PEM, private and symmetric keys wrapped. Every vector is
// tried, including those that the API cannot express. The node must accept the valid vectors and
// refuse the invalid ones, except for the deviations in deviation_test.go. A deviation follows from
// a vector's parameters, never from the response, and the test fails if it does not occur.
//
// An ordinary run takes the first vector of each kind from every file, because each wrapped key
// costs the node an RSA-4096 decryption. SIGNET_TEST_LONG=1 runs them all. The counts must equal
// testdata/sample.md or testdata/all.md; -update writes the file of the run.
//
// Start with families_test.go, which turns vectors into requests, and then wycheproof_test.go.
package vectors
