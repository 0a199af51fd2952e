// Signet-seal-pkcs11 wraps and unwraps Signet's root key with an AES key in a PKCS #11 token. The
// server runs it as the commands of a seal "exec"; see docs/operate/auto-unseal.md. As the command of a device,
// it signs with the token's private keys; see serve.go and kms/internal/device/DESIGN.md.
//
// It is a module of its own, and needs cgo to load the token's library. Its tests with real servers
// are in test/e2e/deployment.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

const usage = `usage: signet-seal-pkcs11 wrap|unwrap --module FILE --token LABEL --key LABEL --pin-file FILE
       signet-seal-pkcs11 serve --module FILE --token LABEL --pin-file FILE

wrap and unwrap encrypt or decrypt stdin with AES-GCM in a PKCS #11 token, and write the
result to stdout. Use them as the commands of an "exec" seal to auto-unseal Signet.

serve signs with the token's ECDSA, RSA, and Ed25519 keys. Use it as the command of a
"device" block in the server's configuration. The server starts it, so you don't run it.

  --module FILE     the absolute path of the token's PKCS #11 library
  --token LABEL     the label of the token, or its serial number
  --key LABEL       the label of an AES key that is allowed to encrypt and decrypt
  --pin-file FILE   a file with the user's PIN, which must not be readable by other users;
                    for a token without a PIN, use an empty file

Exit codes: 0 success, 64 incorrect usage, 65 input rejected, 66 key not found,
69 token unavailable, 77 access denied, 1 any other error.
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
	maxInput = 16 << 10 // the longest wrapping that the server stores
	maxPIN   = 1 << 10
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

// options are the command line's arguments.
type options struct {
	verb    string
	library string
	token   string
	key     string
	pinFile string
}

func run(args []string, stdin io.Reader, stdout io.Writer) error {
	if len(args) > 0 && (args[len(args)-1] == "--help" || args[len(args)-1] == "-h") {
		_, err := io.WriteString(stdout, usage)
		return err
	}

	o, err := parseOptions(args)
	if err != nil {
		return err
	}
	if o.verb == "serve" {
		return serve(o)
	}
	return wrapOrUnwrap(o, stdin, stdout)
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard) // it would quote arguments, and a wrong one may be a PIN
	flags.StringVar(&o.library, "module", "", "")
	flags.StringVar(&o.token, "token", "", "")
	flags.StringVar(&o.pinFile, "pin-file", "", "")

	if len(args) > 0 {
		o.verb = args[0]
	}
	required := "--module, --token, and --pin-file"
	switch o.verb {
	case "serve":
	case "wrap", "unwrap":
		flags.StringVar(&o.key, "key", "", "")
		required = "--module, --token, --key, and --pin-file"
	default:
		return o, fail(exitUsage, "expected wrap, unwrap, or serve; see --help")
	}

	err = flags.Parse(args[1:])
	missing := false
	flags.VisitAll(func(f *flag.Flag) { missing = missing || f.Value.String() == "" })
	if err != nil || missing || flags.NArg() > 0 {
		return o, fail(exitUsage, "%s needs %s, and takes no other arguments; see --help", o.verb, required)
	}
	if !filepath.IsAbs(o.library) {
		return o, fail(exitUsage, "--module needs an absolute path")
	}
	return o, nil
}

func wrapOrUnwrap(o options, stdin io.Reader, stdout io.Writer) error {
	pin, err := readPIN(o.pinFile)
	if err != nil {
		return err
	}

	in, err := io.ReadAll(io.LimitReader(stdin, maxInput+1))
	switch {
	case err != nil:
		return err
	case len(in) == 0:
		return fail(exitRejected, "there is nothing to %s, because stdin is empty; pipe in the data", o.verb)
	case len(in) > maxInput:
		return fail(exitRejected, "can't %s the data on stdin, because it is larger than %d KiB", o.verb, maxInput>>10)
	}

	operation := unwrap
	if o.verb == "wrap" {
		operation = wrap
	}
	var out []byte
	err = withKey(o.library, o.token, o.key, pin, func(s session) (err error) {
		out, err = operation(s, in)
		return err
	})
	if err != nil {
		return fmt.Errorf("key %s in token %s: %w", o.key, o.token, err)
	}
	_, err = stdout.Write(out)
	return err
}
