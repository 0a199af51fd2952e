// Package server is the daemon. It hardens the process, opens the service, limits connections, joins a cluster,
// and shuts down without failing requests. After an operator's seal, it replaces the process to clear its memory.
// If that restart fails or hangs, a stand-in responds on the API port with the cause.
//
// It has no domain rules or HTTP handlers, which belong to packages kms and api. Package config has its settings,
// and package servercmd has its flags and output. It is empty on platforms other than Linux and macOS.
//
// A node is reported as ready only once it is listening. After a fatal error, the node sends no more responses.
// A blocked stdout or stderr never stops the node, as package logqueue explains.
//
// Start reading at Run in server.go.
package server
