// Package approvalcmd implements "signet approval": the requests to use a key that has an approval rule, and the rule
// itself. It also provides [Run], with which "signet sign" and "signet agent" ask for approval and wait for it.
//
// Only the server enforces a rule. Start reading at command.go.
package approvalcmd
