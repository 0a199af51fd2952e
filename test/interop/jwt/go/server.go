package main

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"os/exec"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// server sends requests to a running Signet node, using the root token.
type server struct{ *daemon.Client }

func newServer(url, token string) *server { return &server{daemon.NewClient(url, token)} }

// call sends a request and decodes the response's "data" field into data, unless data is nil.
func (s *server) call(ctx context.Context, method, path string, body, data any) error {
	if data == nil {
		return s.Call(ctx, method, path, body, nil)
	}
	return s.Call(ctx, method, path, body, &struct{ Data any }{data})
}

// withNode starts a development node from binary, runs command with SIGNET_ADDR and SIGNET_TOKEN
// pointing to it, and stops the node.
func withNode(ctx context.Context, binary string, command []string, stdout io.Writer) error {
	token := rand.Text()
	node, err := daemon.Start(ctx, daemon.Options{Binary: binary, Args: daemon.DevArgs(token)})
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "SIGNET_ADDR="+node.URL, "SIGNET_TOKEN="+token)
	cmd.Stdout, cmd.Stderr = stdout, os.Stderr
	return errors.Join(cmd.Run(), node.Stop(daemon.StopTimeout))
}
