//go:build linux || darwin

package main

import (
	"fmt"
	"os"
	"regexp"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// nodeCommand starts a cluster-capable node with its own configuration file, and stores its
// address in $NAME:
//
//	node NAME [LEADER TOKEN-FILE]
//
// If LEADER is given, the node joins it through a retry_join block.
func nodeCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 && len(args) != 3 {
		ts.Fatalf("usage: node NAME [LEADER TOKEN-FILE]")
	}
	api, cluster := reservedAddress(ts), reservedAddress(ts)
	config := fmt.Sprintf(`node_id = %q
data_dir = %q
api_addr = "http://%s"
cluster_addr = "https://%s"
listener "tcp" {
  address     = %q
  tls_disable = true
}
`, args[0], ts.MkAbs(args[0]), api, cluster, api)
	if len(args) == 3 {
		config += fmt.Sprintf("raft {\n  retry_join {\n    leader_api_addr = %q\n    join_token_file = %q\n  }\n}\n", args[1], ts.MkAbs(args[2]))
	}
	file := ts.MkAbs(args[0] + ".hcl")
	ts.Check(os.WriteFile(file, []byte(config), 0o600))
	address, stop, err := startDaemon(ts.Getenv("WORK"), "--config", file)
	ts.Defer(stop)
	ts.Check(err)
	ts.Setenv(args[0], address)
}

// reserveCommand stores a loopback address for a server in each $NAME:
//
//	reserve NAME...
func reserveCommand(ts *testscript.TestScript, neg bool, names []string) {
	if neg {
		ts.Fatalf("reserve cannot be negated")
	}
	for _, name := range names {
		ts.Setenv(name, reservedAddress(ts))
	}
}

func reservedAddress(ts *testscript.TestScript) string {
	address, err := daemon.ReserveAddress()
	ts.Check(err)
	return address
}

// untilCommand runs a command until its stdout matches a pattern:
//
//	until PATTERN COMMAND ARG...
func untilCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until PATTERN COMMAND ARG...")
	}
	pattern, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	for end := time.Now().Add(poll.Timeout); ; time.Sleep(50 * time.Millisecond) {
		err := ts.Exec(args[1], args[2:]...)
		if err == nil && pattern.MatchString(ts.ReadFile("stdout")) {
			return
		}
		if time.Now().After(end) {
			ts.Fatalf("timed out waiting for %s (%v)", args[0], err)
		}
	}
}
