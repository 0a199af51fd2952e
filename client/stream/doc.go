// Package stream encrypts and decrypts data of any size, in the format of "signet encrypt --stream". It encrypts the
// data in your process with a random data key, and uses about 2 MiB of memory for each stream.
//
// The data never reaches Signet. Only the data key does, so a stream needs the same policy as a single value: update on
// the key's encrypt, decrypt, or rewrap path.
//
// A [Reader] returns only data that it has authenticated, and returns io.EOF only at the end of a complete stream.
//
// Start with [NewWriter] and [NewReader]. The manual describes the format in docs/keys/large-files.md.
package stream
