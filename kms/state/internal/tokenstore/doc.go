// Package tokenstore stores auth tokens and indexes them by accessor, parent and expiry. Package
// state decides whether a change is allowed. Snapshots contain only the tokens; the indexes are
// rebuilt on load.
//
// Start with store.go.
package tokenstore
