// Package api serves Signet's HTTP API as a handler for net/http. It owns the route table, request
// limits, and the encoding of requests, responses and errors.
//
// It never makes authorization decisions or handles key material. Each route calls an operation in
// one of the kms packages and encodes the result.
//
// Every request that reaches an operation has size and time limits, an allowed method, a canonical
// path and, if the route requires one, an authenticated caller. Any error that is not an errs.Error
// is sent as "internal error", without details.
//
// Start reading at routes.go, then follow [Server.ServeHTTP]. To add an endpoint, add a row to its
// area's part of the table, such as routes_transit.go, with one of the adapters in adapters.go.
package api
