// Package mountcmd implements "signet mount", which manages transit engines and auth methods, and the
// subcommands of "signet auth" that do the same. It talks to the server only through the SDK.
//
// Start reading at [NewCommand].
package mountcmd
