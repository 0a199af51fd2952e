// Package cli provides the parts that all signet commands share: argument checks, flag types,
// input and prompts, table and JSON output, error hints and exit codes.
//
// It defines no commands, and imports nothing from this module except the SDK.
//
// Results go to stdout and everything else to stderr. Secrets are read from stdin or a file,
// never from arguments. Untrusted text must pass through [Printable]; table cells do so
// automatically.
//
// Start reading at [Env.Action] in cli.go, then exit.go and hint.go.
package cli
