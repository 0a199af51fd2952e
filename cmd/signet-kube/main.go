//go:build linux || darwin

// Signet-kube lets kube-apiserver sign service account tokens and protect Secrets with keys in
// Signet. It serves ExternalJWTSigner and KMS v2 on unix sockets; see docs/operate/control-plane.md, and
// DESIGN.md for the reasons.
//
// It is a module of its own, so that the server does not depend on gRPC. Its tests with a real
// kube-apiserver are in test/e2e/controlplane.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/pflag"
)

var version = "development" // scripts/release sets it

func main() {
	syscall.Umask(0o077) // a socket is private from the moment that it exists
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	log := hclog.New(&hclog.LoggerOptions{Name: "signet-kube", Output: stderr})
	c, err := parseConfig(args, stdout)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintf(stderr, "signet-kube: %v\nsee: signet-kube --help\n", err)
		return 2
	}
	for _, warning := range c.warnings {
		log.Warn("a public key file needs attention", "warning", warning)
	}
	signet, err := connect(c, log)
	if err == nil {
		defer signet.Close()
		if c.check {
			err = check(ctx, c, signet, stdout)
		} else {
			err = serve(ctx, c, signet, log)
		}
	}
	if err != nil {
		fmt.Fprintln(stderr, "signet-kube:", err)
		return 1
	}
	return 0
}
