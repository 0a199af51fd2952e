// Package msgpack implements the canonical encoding of commands and snapshot records, in which
// equal values have equal bytes. It knows no record types.
package msgpack
