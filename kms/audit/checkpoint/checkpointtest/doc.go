// Package checkpointtest tests package checkpoint on a whole node from kmstest.
//
// These tests have a directory of their own to save compile time; see kms/DESIGN.md.
package checkpointtest
