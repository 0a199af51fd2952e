// Package keyset tests the SDK's KeySet on a development node, and verifies its signatures with jwx and CIRCL. It has
// only tests.
//
// They aren't in package client, because go mod tidy downloads the test dependencies of every package that a program
// imports, and CIRCL alone has 47 MB.
package keyset
