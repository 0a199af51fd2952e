// Package feature lists the feature levels, and the features that each level introduced.
//
// A cluster's feature level is at most the lowest level that any of its nodes supports. Code that stores something
// new, or changes what a command does, compares the cluster's level with one of this package's constants:
//
//	if tx.AtLevel(feature.BatchTokens) {
//
// Old Raft logs must replay with the same result, so a released constant never changes its value, and the branches
// that use it stay. The package imports nothing, so that the state machine and the CLI can both use it.
//
// The table of levels is in levels.go, and the constants are in features.go. kms/state/DESIGN.md has the steps for
// adding to them.
package feature
