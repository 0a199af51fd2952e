package cli

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// Env holds the standard streams and the output format, which all commands share.
type Env struct {
	Stdin          *os.File
	Stdout, Stderr io.Writer
	AtExit         func() // if set, Execute calls it after all other cleanup
	output         string // output format from -o; if empty, $SIGNET_FORMAT applies
	field          string // from --field: print only this member of the JSON
	hasDashes      bool   // whether the user wrote "--", which WithDashValues may also insert
	dashesAt       int    // number of arguments before "--", or -1

	warnedOfAddress bool // a command may connect several times
	promptedSecret  bool // whether the command has read from a hidden prompt
	confirmed       bool // whether a person has confirmed the command

	logins            *ownLogins // set by Execute
	hasIdempotencyKey bool
	beforeToken       func() // set by Action; may be nil

	interrupted  <-chan struct{} // closed by the first SIGINT or SIGTERM; set by Execute
	inputs       []*inputFile    // the files that the command has opened; only one goroutine may open inputs
	printsResult bool            // whether the result goes to stdout instead of --out; set by Action
}

// IsLiteral reports whether the argument at index i came after the user's "--". An argument that
// may be a value or a file is then the value itself, so that scripts can pass untrusted text.
func (c *Env) IsLiteral(i int) bool { return c.hasDashes && 0 <= c.dashesAt && c.dashesAt <= i }

// Connect returns a client configured from the environment. It retries less than the SDK's
// default, because a person is waiting.
func (c *Env) Connect() (*client.Client, error) {
	return c.ConnectWith(client.FromEnvironment())
}

// ConnectWith is like Connect, but starts from cfg, which may ask for more attempts.
func (c *Env) ConnectWith(cfg client.Config) (*client.Client, error) {
	cfg.Retry = client.Retry{Attempts: max(cfg.Retry.Attempts, 3), MaxWait: time.Second}
	if several := len(cfg.Addresses); several > 1 {
		cfg.Retry.Attempts = max(cfg.Retry.Attempts, 6*several) // retry long enough to outlast a leader election
	}
	if cfg.Warn == nil {
		cfg.Warn = func(text string) { c.Note("warning: " + text) }
	}
	if unread := unreadVariable("ADDR"); unread != "" && len(cfg.Addresses) == 0 && !c.warnedOfAddress {
		c.warnedOfAddress = true
		c.Note("warning: " + unread + "; the address is " + AddressInUse())
	}
	if source, before := cfg.Token, c.beforeToken; source != nil && before != nil {
		cfg.Token = func(ctx context.Context) (client.Secret, error) {
			before()
			return source(ctx)
		}
	}
	return c.NewClient(cfg)
}

// Note writes a progress message or warning to stderr.
func (c *Env) Note(text string) { _, _ = io.WriteString(c.Stderr, "signet: "+text+"\n") }

// Action sets the function that cmd runs, adds the flags -o and --field, and returns cmd. The output format and
// the idempotency key are validated before the function is called.
func (c *Env) Action(cmd *cobra.Command, do func(ctx context.Context, args []string) error) *cobra.Command {
	cmd.Flags().StringVarP(&c.output, "output", "o", "", "output `format`: table or json (default: SIGNET_FORMAT, or table)")
	ownField := cmd.Flag("field") == nil
	if ownField {
		cmd.Flags().StringVar(&c.field, "field", "", "print only the field of the JSON output that has this `name`")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if ownField && cmd.Flags().Changed("field") && c.field == "" {
			return Usage(cmd, "--field is empty")
		}
		ctx, err := commandContext(cmd)
		if err != nil {
			return err
		}
		if _, err := c.Format(); err != nil {
			return Usage(cmd, err.Error())
		}
		c.dashesAt, c.hasIdempotencyKey = cmd.ArgsLenAtDash(), cmd.Flags().Changed(IdempotencyFlag)
		out := cmd.Flag("out")
		c.printsResult = out == nil || !out.Changed || out.Value.String() == "-"
		c.beforeToken = c.warnOfIgnoredLogin(cmd)
		return c.runWrapped(ctx, cmd, func(ctx context.Context) error { return do(ctx, args) })
	}
	return cmd
}

// ExactArgs returns a validator that requires exactly len(names) arguments. The names appear in its
// error message.
func ExactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < len(names):
			return Usage(cmd, names[len(args)]+" is missing")
		case len(args) > len(names):
			return extraArgument(cmd, args[len(names)])
		}
		return nil
	}
}

// extraArgument returns the error for an argument too many. Of Vault's name=value it shows only the
// name, because the value may be a secret.
func extraArgument(cmd *cobra.Command, word string) error {
	if name, _, ok := strings.Cut(word, "="); ok {
		word = name + "=…"
		if ours := equivalentFlag(cmd, name); strings.HasPrefix(ours, "--") {
			return UsageError("too many arguments: "+Printable(word), "write it as a flag: "+ours+"=…")
		}
	}
	hint := "usage: " + synopsis(cmd) + "; see: " + cmd.CommandPath() + " --help"
	return UsageError("too many arguments: "+Printable(word), hint)
}

// SubcommandRequired rejects an unknown subcommand and suggests alternatives. Only the root
// command may be called without a subcommand.
func SubcommandRequired(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return unknownCommand(cmd, args)
	}
	if cmd.HasParent() {
		return Usage(cmd, cmd.CommandPath()+" needs a subcommand: "+subcommands(cmd))
	}
	return nil
}

// Group returns a command that only contains subcommands.
func Group(use, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Args: SubcommandRequired,
		RunE: func(*cobra.Command, []string) error { return nil }, // never runs, because the Args check always fails
	}
	cmd.AddCommand(commands...)
	return cmd
}

// Execute runs a command line, prints any error with its hints, and returns the exit code. The
// first SIGINT or SIGTERM cancels the command's context, and a second one kills the process.
func (c *Env) Execute(root *cobra.Command, args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	c.interrupted = ctx.Done()

	c.logins = new(ownLogins)
	defer func() {
		if c.revokeOwnLogins(ctx); c.AtExit != nil {
			c.AtExit()
		}
	}()
	err := c.execute(ctx, root, args)
	c.discardExtraInput(ctx)
	code := report(c.Stderr, err)
	if c.confirmed && CodeOf(err) == wire.InvalidToken {
		_, _ = io.WriteString(c.Stderr, "hint: the checks before the prompt consume uses of a limited-use token; "+
			"to skip them, add --yes\n")
	}
	if hint := typographyHint(args); hint != "" && (code == ExitUsage || errors.Is(err, fs.ErrNotExist)) && !strings.Contains(err.Error(), "typographic") {
		_, _ = io.WriteString(c.Stderr, "hint: "+hint+"\n")
	}
	return code
}

func (c *Env) execute(ctx context.Context, root *cobra.Command, args []string) error {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		// Cobra reports a bad flag before it checks the arguments, so the real problem may be an
		// unknown subcommand.
		if parsed := cmd.Flags().Args(); cmd.HasSubCommands() && len(parsed) > 0 {
			return unknownCommand(cmd, args[slices.Index(args, parsed[0]):])
		}
		err = flagError(cmd, err.Error())
		if wrong := (*usageError)(nil); cmd.HasSubCommands() && errors.As(err, &wrong) && strings.HasPrefix(wrong.hint, "see: ") {
			wrong.hint = "put flags after the full command name; " + wrong.hint
		}
		return err
	})
	args, err := translateVaultFlags(root, args)
	if err == nil {
		args, err = checkSpelling(root, args)
	}
	if err != nil {
		return err
	}
	c.hasDashes = slices.Contains(args, "--")
	args = WithDashValues(root, args)
	if err := c.prepareFlags(root, args); err != nil {
		return err
	}
	root.SetArgs(args)
	root.SetIn(c.Stdin)
	root.SetOut(c.Stdout)
	root.SetErr(c.Stderr)
	cmd, err := root.ExecuteContextC(ctx)
	return withLoginHint(cmd, withMountHint(cmd, err))
}
