// Package api serves Signet's HTTP API as a handler for net/http. It joins the routes of all areas
// into one table, and its tests exercise the whole API on a node in the test's process.
//
// The packages below internal do the work. Package rest is the HTTP plumbing, and transitapi, jwtapi,
// authapi, and sysapi have the routes and their handlers. None of them makes authorization decisions
// or handles key material: each route calls an operation in a kms package and encodes the result.
//
// Start reading at [Areas], then follow [Server.ServeHTTP].
package api
