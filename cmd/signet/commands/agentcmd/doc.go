// Package agentcmd implements "signet agent": its flags, its login, its sockets, and the command that it wraps. The
// protocols are in the package agent.
package agentcmd
