// Package mounts holds the records and the table of transit engines and auth methods, and the rules of their paths.
// It knows neither keys nor roles; the commands in package state connect those.
//
// A mount is known by its UUID, so its path can change and be used again. A deleted mount keeps its
// record, so that no restore brings it back. The built-in auth methods are stored only once they change.
//
// Start reading at [Table].
package mounts
