// Package wire defines the protocol between a Signet server and its clients: the JSON request and
// response types of /v1, error codes, header names, and weakly typed values that accept the forms
// Vault clients send (numbers as strings, durations as seconds or "720h", lists as comma-separated
// strings).
//
// It applies no defaults, range checks or policy, and does no I/O. An absent field stays
// distinguishable from a zero value, for the receiver to interpret. It imports nothing else from
// this module, so clients pull in no server code.
//
// Every decoded value survives a round trip through encoding. Secrets can be sent but not logged:
// [Secret] and [Bytes] print a placeholder under fmt and slog, and fail under encoding/json, which
// loggers use. Encode and decode messages with github.com/go-json-experiment/json or
// encoding/json/v2, which match names case-sensitively. Those two packages write the secrets, unless
// you pass them the options of encoding/json, so don't use them for logging.
//
// Start reading at envelope.go (the response wrapper), then codes.go (errors and whether to retry
// them), then transit.go.
package wire
