// Signet-seal-cloud wraps and unwraps Signet's root key with a key of AWS KMS, Google Cloud KMS or
// Azure Key Vault. The server runs it as the commands of a seal "exec"; see docs/operate/auto-unseal.md.
// As the command of a device, it signs with keys in AWS KMS; see serve.go and docs/keys/aws-kms-keys.md.
//
// It is a module of its own, so that the server depends on no cloud SDK. Its tests with real
// servers are in test/e2e/deployment.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

const usage = `usage: signet-seal-cloud wrap|unwrap KEY
       signet-seal-cloud serve awskms://?region=REGION

wrap and unwrap encrypt or decrypt stdin with a key in a cloud KMS, and write the result to
stdout. Use them as the commands of an "exec" seal to auto-unseal Signet. KEY is one of:

  arn:aws:kms:REGION:ACCOUNT:key/ID
  awskms://alias/NAME?region=REGION
  projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/NAME
  https://VAULT.vault.azure.net/keys/NAME/VERSION

serve signs with ECDSA and RSA keys in AWS KMS. Use it as the command of a "device" block
in the server's configuration. The server starts it, so you don't run it yourself.

All commands find credentials in the same places as the cloud provider's own tools: environment
variables, configuration files, or the identity of the machine or Pod.

Exit codes: 0 success, 64 incorrect usage, 65 input rejected, 66 key not found,
69 KMS unavailable, 77 access denied, 1 any other error.
`

// Exit statuses from sysexits(3), which the server explains to the operator.
const (
	exitUsage       = 64
	exitRejected    = 65
	exitNoKey       = 66
	exitUnavailable = 69
	exitDenied      = 77
)

const (
	maxInput = 16 << 10    // the longest wrapping that the server stores
	timeout  = time.Minute // the longest timeout of a seal; the server enforces a shorter one itself
)

// A failure is an error with an exit status.
type failure struct {
	status int
	error
}

func fail(status int, format string, args ...any) error {
	return failure{status, fmt.Errorf(format, args...)}
}

func main() {
	if err := run(os.Args[1:], os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		f := failure{status: 1}
		errors.As(err, &f)
		os.Exit(f.status)
	}
}

func run(args []string, stdin io.Reader, stdout io.Writer) error {
	if len(args) > 0 && (args[len(args)-1] == "--help" || args[len(args)-1] == "-h") {
		_, err := io.WriteString(stdout, usage)
		return err
	}
	if len(args) > 0 && args[0] == "serve" {
		if len(args) != 2 {
			return fail(exitUsage, "serve needs one argument, awskms://?region=REGION; see --help")
		}
		return serve(args[1])
	}
	if len(args) != 2 || args[0] != "wrap" && args[0] != "unwrap" {
		return fail(exitUsage, "expected wrap or unwrap, followed by the key; see --help")
	}
	k, err := parseKey(args[1])
	if err != nil {
		return err
	}
	in, err := io.ReadAll(io.LimitReader(stdin, maxInput+1))
	if err != nil {
		return err
	}
	if len(in) == 0 || len(in) > maxInput {
		return fail(exitRejected, "the input is empty or too long")
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	out, err := k.call(ctx, args[0] == "wrap", in)
	if err != nil {
		return k.explain(err)
	}
	_, err = stdout.Write(out)
	return err
}
