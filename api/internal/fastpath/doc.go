// Package fastpath serves small HTTP/1.1 POST and PUT requests on kept-alive connections, with much
// less CPU time than net/http. DESIGN.md says why, and which requests.
//
// net/http accepts every connection, does the TLS handshake and serves the first request. If that
// request suits the fast path and succeeds, [Server] takes the connection over. It serves later
// requests only if they are complete, small, and written in the plainest form (see parse). At any other
// request it hands the connection back, with all unserved bytes. It never refuses a request itself, so net/http
// alone decides what is malformed.
//
// Start with server.go. conn.go has the loop, request.go the parser, and response.go the writer.
package fastpath
