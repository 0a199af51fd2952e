package apitest

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"strings"
)

// Command runs the node's binary with the given stdin and arguments.
func (n *Node) Command(stdin string, args ...string) (code int, stdout, stderr string) {
	n.t.Helper()
	path := n.binary
	if path == "" {
		path = Binary(n.t)
	}
	cmd := exec.Command(path, args...)
	cmd.Stdin = strings.NewReader(stdin)
	var out, err bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &err
	_ = cmd.Run() // the caller checks the exit code
	return cmd.ProcessState.ExitCode(), out.String(), err.String()
}

// RestoreFrom restores a backup into this node's empty data directory, then starts and unseals the
// node. It returns the new one-node cluster. The first argument is a node of the backed-up cluster,
// and supplies the unseal shares. Trailing arguments are passed to the restore command.
func (n *Node) RestoreFrom(from *Node, backup string, more ...string) *Cluster {
	n.t.Helper()
	n.adoptSecrets(from)
	args := append([]string{"operator", "snapshot", "restore", backup, "--config", n.ConfigFile(), "-o", "json"}, more...)
	code, out, err := n.Command(strings.Join(n.keys, "\n"), args...)
	var done struct {
		Cluster struct {
			RootToken string `json:"root_token"`
		} `json:"cluster"`
	}
	if code != 0 || json.Unmarshal([]byte(out), &done) != nil || done.Cluster.RootToken == "" {
		n.t.Fatalf("restore: %d, %s%s", code, out, err)
	}
	n.root = done.Cluster.RootToken
	n.TrackSecret("the root token", n.root)
	c := &Cluster{t: n.t, Nodes: []*Node{n}}
	n.Start()
	c.Unseal(n)
	c.Settle()
	return c
}
