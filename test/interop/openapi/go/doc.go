// Package clients tests the Go clients that oapi-codegen and ogen generate from the OpenAPI document.
//
// "scripts/openapi --go" copies this module, generates the packages oapi and ogen in the copy, and runs the tests
// against a development node. To change a dependency, use "go get". Without the generated packages, "go mod tidy"
// can't tell what they import.
package clients
