// Package safeurl hides the parts of a URL that can be credentials: the user name and password, the query, and a
// fragment with parameters. It finds URLs anywhere in a text, including inside JSON strings and log lines.
//
// It never hides a host or a path, so it can't protect a secret that is part of the path.
//
// The audit log, the server log, and the API's errors each pass all of their text through this package, so other code
// needs it only before it shortens a text, or to record an HMAC of its own.
//
// Start reading at [Replace].
package safeurl
