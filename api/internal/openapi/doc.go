// Package openapi generates the OpenAPI document and the API reference from the route table.
//
// Paths and summaries come from the routes, schemas from the handlers' Go types, and the facts about each field from
// package settings. The pages of the reference are printed from the finished document, so the two can't disagree.
//
// Only tests import this package. The server embeds the committed api/openapi.json, which scripts/generate rewrites.
// Nothing validates requests against the document, because it describes only the canonical form of each value, and the
// server also accepts lenient forms.
//
// The generator doesn't guess. A field without a description, or a type with its own JSON method that is missing from
// schema_custom.go, is an error. Start reading at [Build].
package openapi
