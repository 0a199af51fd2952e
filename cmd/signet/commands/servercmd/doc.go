// Package servercmd implements the commands that run a node or write a stopped node's files: signet server,
// operator prepare, operator recover, and the restore into an empty directory.
//
// It has their flags, prompts, and output. Package server is the daemon, and package config reads the configuration.
// On platforms other than Linux and macOS, the commands are missing or fail with an explanation.
//
// Start reading at NewCommand in server.go.
package servercmd
