//go:build linux || darwin

package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

const usage = `usage: signet-kube [--signing-key KEY] [--encryption-key KEY] [flags]

Lets kube-apiserver sign service account tokens and encrypt Secrets with keys in Signet,
through two Unix sockets. KEY is a key's name, or MOUNT/NAME if its mount isn't transit.

%s
Environment:
  SIGNET_ADDR            comma-separated addresses of all Signet nodes
  SIGNET_CACERT          PEM file with the CA of the nodes' certificates
  SIGNET_ROLE_ID_FILE    default for --role-id-file
  SIGNET_SECRET_ID_FILE  default for --secret-id-file
  SIGNET_CLIENT_CERT     PEM file with the certificate to log in with, unless you use AppRole
  SIGNET_CLIENT_KEY      PEM file with that certificate's private key
  SIGNET_ROLE            role for that login (default: any role that accepts the certificate)
  SIGNET_AUTH_MOUNT      mount path of the auth method (default: cert or approle)

Exit codes: 0 stopped by a signal, or --check passed; 1 failure; 2 incorrect usage.
`

type config struct {
	signingKey, encryptionKey keyName // a zero one is not served
	roleIDFile, secretIDFile  string
	socketDir, stateDir       string
	listen                    string
	maxLifetime               time.Duration
	publicKeys                []publicKey // from --public-key-file
	warnings                  []string    // about those files
	refresh, grace            time.Duration
	check                     bool
}

// parseConfig reads the command line. It returns pflag.ErrHelp after it has printed the help or the version.
func parseConfig(args []string, stdout io.Writer) (*config, error) {
	c := &config{}
	flags := pflag.NewFlagSet("signet-kube", pflag.ContinueOnError)
	flags.SortFlags = false
	flags.Usage = func() { fmt.Fprintf(stdout, usage, flags.FlagUsages()) }
	duration := func(to *time.Duration, name, byDefault, help string) {
		*to, _ = wire.ParseDuration(byDefault)
		flags.Func(name, help+" (default "+byDefault+")", func(text string) (err error) {
			*to, err = wire.ParseDuration(text)
			return err
		})
	}
	flags.Func("signing-key", "sign service account tokens with this `KEY`, on "+signerSocket, c.signingKey.set)
	flags.Func("encryption-key", "encrypt Secrets with this `KEY`, on "+secretsSocket, c.encryptionKey.set)
	flags.StringVar(&c.roleIDFile, "role-id-file", "", "log in with AppRole, using the role ID in this `file`")
	flags.StringVar(&c.secretIDFile, "secret-id-file", "", "`file` with the secret ID, which is reloaded when it changes")
	flags.StringVar(&c.socketDir, "socket-dir", "/run/signet-kube", "`directory` in which to create the sockets")
	flags.StringVar(&c.stateDir, "state-dir", "/var/lib/signet-kube", "`directory` that stores public keys and key IDs")
	flags.StringVar(&c.listen, "listen", "127.0.0.1:8210", "listen `address` for /livez, /readyz, and /metrics")
	duration(&c.maxLifetime, "max-token-lifetime", "365d", "maximum `time` that a token can be valid")
	keyFiles := flags.StringArray("public-key-file", nil, "also accept tokens signed by the keys in this PEM `file` (repeatable)")
	duration(&c.refresh, "refresh", "30s", "`time` between checks for changes to a key")
	duration(&c.grace, "grace", "1m", "`time` that kube-apiserver stays ready while requests to Signet fail")
	flags.BoolVar(&c.check, "check", false, "log in, use each key once, print the result, and exit")
	showVersion := flags.Bool("version", false, "print the version")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *showVersion {
		fmt.Fprintln(stdout, "signet-kube", version)
		return nil, pflag.ErrHelp
	}
	signs, encrypts := c.signingKey != keyName{}, c.encryptionKey != keyName{}
	switch {
	case flags.NArg() > 0:
		return nil, errors.New("unexpected argument; signet-kube accepts only flags")
	case !signs && !encrypts:
		return nil, errors.New("no key was specified; pass --signing-key, --encryption-key, or both")
	case !signs && (flags.Changed("max-token-lifetime") || flags.Changed("public-key-file")):
		return nil, errors.New("--max-token-lifetime and --public-key-file need --signing-key")
	case !encrypts && flags.Changed("grace"):
		return nil, errors.New("--grace needs --encryption-key")
	case c.secretIDFile != "" && c.roleIDFile == "" && client.LoginFromEnvironment().RoleIDFile == "":
		return nil, errors.New("--secret-id-file needs --role-id-file or SIGNET_ROLE_ID_FILE")
	case c.maxLifetime < 10*time.Minute || c.maxLifetime > 100*365*24*time.Hour:
		return nil, errors.New("--max-token-lifetime must be from 10m (kube-apiserver's minimum) to 100 years")
	case c.refresh < time.Second || c.refresh > time.Hour:
		return nil, errors.New("--refresh must be from 1s to 1h")
	case c.grace < 0:
		return nil, errors.New("--grace must not be negative")
	case strings.HasSuffix(c.socketDir, ".sock") || strings.HasPrefix(c.socketDir, "@") || strings.HasPrefix(c.socketDir, "unix:"):
		return nil, fmt.Errorf("--socket-dir takes the path of a directory; the sockets in it are %s and %s", signerSocket, secretsSocket)
	}
	for _, path := range *keyFiles { // not while parsing, whose errors quote the value, which may be a key
		keys, err := readPublicKeys(path)
		if err == nil && len(keys) == 0 {
			err = errors.New("the file is empty")
		}
		if err != nil {
			return nil, fmt.Errorf("--public-key-file: %w", err)
		}
		if warning := savedtext.RepairFileWarning(path); warning != "" {
			c.warnings = append(c.warnings, warning)
		}
		c.publicKeys = append(c.publicKeys, keys...)
	}
	return c, nil
}

// keyName names a transit key.
type keyName struct{ mount, name string }

func (k keyName) String() string { return k.mount + "/" + k.name }

// set parses NAME, MOUNT/NAME or the key's path in the API, MOUNT/keys/NAME.
func (k *keyName) set(text string) error {
	if *k != (keyName{}) {
		return errors.New("this flag can be used only once, because each socket uses one key")
	}
	text = strings.Trim(savedtext.Plain(text), `/"' `)
	k.mount, k.name = "transit", text
	if i := strings.LastIndexByte(text, '/'); i >= 0 {
		k.mount, k.name = strings.TrimSuffix(text[:i], "/keys"), text[i+1:]
	}
	if k.name == "" {
		return errors.New("the key name is missing")
	}
	return nil
}
