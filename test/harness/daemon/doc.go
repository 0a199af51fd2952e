// Package daemon builds, starts and drives signet server processes. Integration tests, benchmarks,
// the release data generator and the interoperability checks all use it.
//
// It imports only the standard library and reaches the server only through its command line and
// HTTP API. It therefore works with the binary of any release, and from the nested modules. It
// checks no invariants; package apitest adds those.
//
// On Linux, neither a server nor a binary from [Build] outlives the calling process, however that
// process ends.
//
// Start with [Start] and [Client]. A test that only needs a running server calls [StartForTest].
package daemon
