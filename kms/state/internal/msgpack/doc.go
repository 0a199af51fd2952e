// Package msgpack implements the canonical encoding of commands and snapshot records, in which
// equal values have equal bytes. It knows no record types.
//
// Start with codec.go, which uses reflection. Types on the write path avoid reflection with
// MapWriter and Reader, which produce and accept the same bytes.
package msgpack
