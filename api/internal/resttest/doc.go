// Package resttest tests the HTTP API of a real node that runs in the test's own process. Requests go straight to
// the server's handler, without a network. Tests that need a daemon or a cluster use package apitest instead.
//
// [Start] returns a [Client] that has the root token. Each request returns a [Response], whose Want methods check one
// fact each and can be chained:
//
//	root := resttest.Start(t)
//	resp := root.Post("auth/token/roles/ci", `{"allowed_policies":"team-*"}`)
//	resp.WantError(400, wire.BadRequest, "allowed_policies")
//	resp.WantMessage("allowed_policies_glob")
//
// A test also fails if a handler sends a response that api/openapi.json doesn't describe.
//
// This package imports api, so only external tests (api_test and rest_test) can use it. api/DESIGN.md says where a
// test belongs.
package resttest
