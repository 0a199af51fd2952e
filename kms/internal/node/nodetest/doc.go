// Package nodetest tests the packages node, replica and machine on a whole node from kmstest.
//
// These tests have a directory of their own to save compile time. For a package with tests of its
// own, go test compiles every package that imports it again, and kmstest imports them all.
package nodetest
