package main

import (
	"os"
	"os/exec"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// inPrivateNetwork is set for the process that runs the scripts of TestContainerScript.
const inPrivateNetwork = "SIGNET_TEST_PRIVATE_NETWORK"

// These scripts run in a network namespace without a route out, so a node can listen on all interfaces, and no DNS
// query leaves. The address 192.0.2.1 stands for a container's own address.
func TestContainerScript(t *testing.T) {
	testtier.SkipIfQuick(t, "starts daemons")
	if os.Getenv(inPrivateNetwork) == "" {
		rerunInPrivateNetwork(t)
		return
	}

	testscript.Run(t, testscript.Params{
		Dir:   "testdata/container",
		Setup: bareEnvironment,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"daemon": daemonCommand,
			"code":   codeCommand,
		},
	})
}

func rerunInPrivateNetwork(t *testing.T) {
	t.Helper()
	const script = `ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec "$@"`
	isolated := func(command ...string) *exec.Cmd {
		args := append([]string{"--map-root-user", "--net", "sh", "-c", script, "sh"}, command...)
		return exec.CommandContext(t.Context(), "unshare", args...)
	}
	if out, err := isolated("true").CombinedOutput(); err != nil {
		t.Skipf("can't create a network namespace with unshare and ip: %v: %s", err, out)
	}

	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := isolated(self, "-test.run=^"+t.Name()+"$", "-test.timeout=5m")
	cmd.Env = append(os.Environ(), inPrivateNetwork+"=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
