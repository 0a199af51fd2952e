package pgpcmd

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/seal/pgp"
)

const gpgHelp = `signet-gpg stands in for gpg in git and rpmsign, and signs with a key in Signet.
It uses the same environment variables and login as signet.

Usage:
  signet-gpg -u [MOUNT/]KEY --detach-sign [--armor] [-o FILE] [FILE]
  signet-gpg -u [MOUNT/]KEY --clearsign [-o FILE] [FILE]
  signet-gpg --verify ...    (runs gpg with the same arguments)

Flags:
`

const keyNameHint = "use the key's name in Signet: set user.signingkey for git, %_gpg_name for rpmsign, or pass -u KEY"

// IsGPG reports whether a program with the given os.Args[0] should act as signet-gpg. rpmsign passes "gpg" there,
// whichever file it runs.
func IsGPG(arg0 string) bool {
	name := strings.TrimSuffix(filepath.Base(arg0), ".exe")
	return name == "signet-gpg" || name == "gpg"
}

// RunGPG runs signet-gpg with gpg's arguments, and returns the exit code.
func RunGPG(c *cli.Env, args []string) int {
	options := args
	if end := slices.Index(args, "--"); end >= 0 {
		options = args[:end]
	}
	gpgCode := 0
	cmd := &cobra.Command{Use: "signet-gpg", RunE: func(cmd *cobra.Command, _ []string) (err error) {
		if slices.Contains(options, "--verify") {
			gpgCode, err = runRealGPG(cmd.Context(), c, args)
			return err
		}
		return signAsGPG(c, cmd, args)
	}}
	code := c.Execute(cmd, []string{}) // it would apply signet's own spelling rules to the arguments
	return cmp.Or(code, gpgCode)
}

// runRealGPG runs the first gpg on the PATH that isn't a link to this program, and returns its exit code.
func runRealGPG(ctx context.Context, c *cli.Env, args []string) (int, error) {
	const marker = "SIGNET_GPG_VERIFYING" // stops a loop through a copy of this program, or through a script
	if os.Getenv(marker) != "" {
		return 0, errors.New("the gpg on the PATH runs signet-gpg; put GnuPG's gpg first")
	}
	self, _ := os.Executable()
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		program, err := exec.LookPath(filepath.Join(dir, "gpg"))
		if err != nil || !filepath.IsAbs(dir) || sameFile(program, self) {
			continue
		}
		gpg := exec.CommandContext(ctx, program, args...)
		gpg.Stdin, gpg.Stdout, gpg.Stderr, gpg.Env = c.Stdin, c.Stdout, c.Stderr, append(os.Environ(), marker+"=1")
		err = gpg.Run()
		if code := gpg.ProcessState.ExitCode(); code > 0 {
			return code, nil
		}
		return 0, err
	}
	return 0, errors.New("verifying a signature needs gpg, which is not on the PATH; install GnuPG")
}

// gpgOptions are the options of gpg that signet-gpg supports.
type gpgOptions struct {
	users                               []string
	defaultKey, digest, input           string
	detach, cleartext, armor, overwrite bool
	statusFD                            int
	hash                                crypto.Hash
	out                                 output
}

func (o *gpgOptions) flags() *pflag.FlagSet {
	f := pflag.NewFlagSet("signet-gpg", pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.StringArrayVarP(&o.users, "local-user", "u", nil, "sign with this `key` in Signet")
	f.StringVar(&o.defaultKey, "default-key", "", "sign with this `key` if there is no -u")
	f.BoolVarP(&o.detach, "detach-sign", "b", false, "make a detached signature")
	f.BoolVar(&o.cleartext, "clearsign", false, "make a cleartext signature")
	f.BoolVar(&o.cleartext, "clear-sign", false, "same as --clearsign")
	f.BoolVarP(&o.armor, "armor", "a", false, "write ASCII armor")
	f.BoolFunc("no-armor", "write binary data (default)", func(string) error { o.armor = false; return nil })
	f.StringVarP(&o.out.path, "output", "o", "", "write to this `file` (default: FILE.sig, FILE.asc, or stdout)")
	f.BoolVar(&o.overwrite, "yes", false, "replace the output file if it exists")
	f.StringVar(&o.digest, "digest-algo", "SHA512", "`hash` to use: SHA256, SHA384, or SHA512")
	f.IntVar(&o.statusFD, "status-fd", 0, "write status lines to file descriptor `N`, which must be 1 or 2")
	// These ask for what signet-gpg always does.
	for name, short := range map[string]string{"sign": "s", "quiet": "q", "batch": "", "no-tty": "", "no-verbose": "", "no-secmem-warning": ""} {
		f.BoolP(name, short, false, "")
		f.Lookup(name).Hidden = true
	}
	return f
}

// complete checks the parsed options, and applies gpg's defaults.
func (o *gpgOptions) complete(cmd *cobra.Command, files []string) error {
	if len(o.users) == 0 {
		o.users = []string{o.defaultKey}
	}
	o.hash = map[string]crypto.Hash{"SHA256": crypto.SHA256, "SHA384": crypto.SHA384, "SHA512": crypto.SHA512}[strings.ToUpper(o.digest)]
	switch {
	case o.detach == o.cleartext:
		return cli.Usage(cmd, "signet-gpg needs exactly one of --detach-sign, --clearsign, and --verify")
	case len(o.users) > 1 || len(files) > 1:
		return cli.Usage(cmd, "signet-gpg signs one file with one key at a time")
	case o.users[0] == "" || strings.ContainsAny(o.users[0], " <@!"):
		return cli.UsageError("signet-gpg needs the name of a key, and can't look one up by user ID or fingerprint", keyNameHint)
	case o.hash == 0:
		return cli.Usage(cmd, "signet-gpg supports only --digest-algo SHA256, SHA384, or SHA512")
	case o.statusFD < 0 || o.statusFD > 2:
		return cli.Usage(cmd, "signet-gpg supports only --status-fd 1 or 2")
	}
	o.input, o.out.binary = "-", o.detach && !o.armor
	if len(files) == 1 && files[0] != "-" {
		suffix := ".asc"
		if o.out.binary {
			suffix = ".sig"
		}
		o.input, o.out.path = files[0], cmp.Or(o.out.path, files[0]+suffix)
	}
	if !o.out.toStdout() && !o.overwrite && cli.IsFile(o.out.path) {
		return cli.UsageError(cli.Printable(o.out.path)+" already exists", "to replace it, pass --yes")
	}
	return o.out.check(cmd)
}

func signAsGPG(c *cli.Env, cmd *cobra.Command, args []string) error {
	o := &gpgOptions{out: output{c: c}}
	flags := o.flags()
	if err := flags.Parse(args); errors.Is(err, pflag.ErrHelp) {
		_, err = io.WriteString(c.Stdout, gpgHelp+flags.FlagUsages())
		return err
	} else if err != nil {
		return cli.Usage(cmd, cli.Printable(err.Error()))
	}
	if err := o.complete(cmd, flags.Args()); err != nil {
		return err
	}
	mount, name := path.Split(o.users[0])
	k, err := connect(c, cmp.Or(strings.Trim(mount, "/"), "transit"), name)
	if err != nil {
		return err
	}
	s, err := k.dataSigner(cmd.Context(), c, 0)
	if code := cli.CodeOf(err); code == wire.KeyNotFound || code == wire.PermissionDenied {
		return cli.WithHints(err, append(cli.Hints(err), keyNameHint)...)
	} else if err != nil {
		return err
	}
	if ec, ok := s.remote.Public().(*ecdsa.PublicKey); ok && o.hash.Size()*8 < min(ec.Params().BitSize, 512) {
		return cli.UsageError("--digest-algo is too short for the key's curve, so gpg would reject the signature", "use SHA512")
	}
	s.hash = o.hash
	if err := s.signFile(cmd.Context(), o.input, &o.out, o.cleartext); err != nil {
		return err
	}
	form, class := "D", "00"
	if o.cleartext {
		form, class = "C", "01"
	}
	// git looks for SIG_CREATED, and older versions find it only after another line.
	_, err = fmt.Fprintf([]io.Writer{io.Discard, c.Stdout, c.Stderr}[o.statusFD],
		"[GNUPG:] BEGIN_SIGNING H%d\n[GNUPG:] SIG_CREATED %s %d %d %s %d %s\n",
		s.hashID(), form, s.key.PubKeyAlgo, s.hashID(), class, s.time.Unix(), pgp.Fingerprint(s.key))
	return err
}
