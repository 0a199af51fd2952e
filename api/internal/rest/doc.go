// Package rest is the HTTP plumbing of the API: routing, authentication, limits, and the encoding
// of requests, responses, and errors. It has no routes of its own, and learns what is special about
// a route only from its [Route] declaration.
//
// Every request that reaches a handler has size and time limits, an allowed method, a canonical path,
// and, if the route requires one, an authenticated caller. Every failure gets an audit record. An
// error that is not an errs.Error is sent as "internal error", without details.
//
// To add a route, read route.go and adapters.go. To follow a request, read dispatch.go from the top.
package rest
