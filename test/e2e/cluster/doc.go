// Package cluster tests clusters of real daemons: membership, leadership, clocks, and consistency between nodes.
// It has only tests.
package cluster
