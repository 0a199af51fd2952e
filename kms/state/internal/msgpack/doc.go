// Package msgpack implements the canonical encoding of commands and snapshot records, in which
// equal values have equal bytes. It knows no record types.
//
// Start with codec.go, which uses reflection. MapWriter and Reader produce and accept the same
// bytes without it, for types on the write path.
package msgpack
