// Signet-seal-pkcs11 wraps and unwraps Signet's root key with an AES key in a PKCS #11 token. The
// server runs it as the commands of a seal "exec"; see docs/auto-unseal.md.
//
// It is a module of its own, and needs cgo to load the token's library. Its tests with real servers
// are in api/apitest/deployment.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"unicode"
)

const usage = `usage: signet-seal-pkcs11 wrap|unwrap --module FILE --token LABEL --key LABEL --pin-file FILE

Encrypts or decrypts stdin with AES-GCM in a PKCS #11 token, and writes the result to
stdout. Use it as the command of an "exec" seal to auto-unseal Signet with an HSM.

  --module FILE     the absolute path of the token's PKCS #11 library
  --token LABEL     the label of the token
  --key LABEL       the label of an AES key that is allowed to encrypt and decrypt
  --pin-file FILE   a file with the user's PIN, which must not be readable by other users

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

func run(args []string, stdin io.Reader, stdout io.Writer) error {
	if len(args) > 0 && (args[len(args)-1] == "--help" || args[len(args)-1] == "-h") {
		_, err := io.WriteString(stdout, usage)
		return err
	}
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard) // it would quote arguments, and a wrong one may be a PIN
	module, token, key, pinFile := flags.String("module", "", ""), flags.String("token", "", ""), flags.String("key", "", ""), flags.String("pin-file", "", "")
	if len(args) == 0 || args[0] != "wrap" && args[0] != "unwrap" || flags.Parse(args[1:]) != nil || flags.NArg() > 0 ||
		*module == "" || *token == "" || *key == "" || *pinFile == "" {
		return fail(exitUsage, "expected wrap or unwrap, followed by --module, --token, --key, and --pin-file; see --help")
	}
	if !filepath.IsAbs(*module) {
		return fail(exitUsage, "--module needs an absolute path")
	}
	pin, err := readPIN(*pinFile)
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
	operation := unwrap
	if args[0] == "wrap" {
		operation = wrap
	}
	var out []byte
	err = withKey(*module, *token, *key, pin, func(s session) (err error) {
		out, err = operation(s, in)
		return err
	})
	if err != nil {
		return fmt.Errorf("key %s in token %s: %w", *key, *token, err)
	}
	_, err = stdout.Write(out)
	return err
}

// readPIN returns the one line of a file. It refuses what cannot be the PIN, because a token counts
// wrong ones. Its errors omit the path, in case that is the PIN itself.
func readPIN(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", fail(exitUsage, "cannot open the PIN file: %w", errors.Unwrap(err))
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Mode().Perm()&0o027 != 0 {
		return "", fail(exitUsage, "other users have access to the PIN file; run chmod g-w,o= on it")
	}
	text, err := io.ReadAll(io.LimitReader(f, maxPIN+1))
	if err != nil {
		return "", fail(exitUsage, "cannot read the PIN file: %w", errors.Unwrap(err))
	}
	pin := bytes.TrimRight(bytes.TrimPrefix(text, []byte("\ufeff")), "\r\n")
	if len(pin) == 0 || len(text) > maxPIN || bytes.ContainsFunc(pin, unicode.IsControl) {
		return "", fail(exitUsage, "the PIN file must contain only the PIN, as one line of plain text")
	}
	return string(pin), nil
}
