// Package config reads, validates, and reloads a node's configuration file, and turns it into the settings of
// packages kms and api. It also checks the files, ports, and directories that the configuration names.
//
// It starts nothing and prints nothing. It is empty on platforms other than Linux and macOS.
//
// All errors of a file are returned together, each with its line. No message shows a secret from the environment.
//
// Start reading at Load in config.go. Each block has a file of its own, and check.go implements --check.
package config
