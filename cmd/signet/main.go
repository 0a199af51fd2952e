package main

import (
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/buildinfo"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/applycmd"
	"github.com/signet-kms/signet/cmd/signet/commands/auditcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/authcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/benchcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/jwtcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/mountcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/offline"
	"github.com/signet-kms/signet/cmd/signet/commands/operatorcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/servercmd"
	"github.com/signet-kms/signet/cmd/signet/commands/tlscmd"
	"github.com/signet-kms/signet/cmd/signet/commands/transitcmd"
)

func main() {
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes one command line and returns the exit code.
func run(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	c := &cli.Env{Stdin: stdin, Stdout: stdout, Stderr: stderr}
	return c.Execute(newRootCommand(c), args)
}

// Command groups in the help output.
const (
	groupUse     = "use"
	groupKeys    = "keys"
	groupAccess  = "access"
	groupOperate = "operate"
	groupOther   = "other"
)

func newRootCommand(c *cli.Env) *cobra.Command {
	root := &cobra.Command{
		Use:   "signet",
		Short: "sign, verify, encrypt and decrypt with keys that never leave the server",
		Long: `Signet keeps private keys in a sealed server, signs, verifies, encrypts and
decrypts with them on request, and records every use of a key.`,
		Version: buildinfo.Version,
		Args:    cli.SubcommandRequired,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate("signet {{.Version}}\n")
	root.AddGroup(
		&cobra.Group{ID: groupUse, Title: "To use keys:"},
		&cobra.Group{ID: groupKeys, Title: "To manage keys:"},
		&cobra.Group{ID: groupAccess, Title: "To manage access:"},
		&cobra.Group{ID: groupOperate, Title: "To run a server:"},
		&cobra.Group{ID: groupOther, Title: "Other:"},
	)
	add := func(group string, commands ...*cobra.Command) {
		for _, cmd := range commands {
			cmd.GroupID = group
			root.AddCommand(cmd)
		}
	}
	// Some subcommands need the server's packages. They are created here and passed to their parent
	// commands, so that jwtcmd and operatorcmd depend only on the SDK.
	jwt := jwtcmd.NewCommand(c, offline.NewJWTDecodeCommand(c))
	audit := operatorcmd.NewAuditCommand(c, auditcmd.NewVerifyCommand(c, offline.VerifyAuditLog))
	audit.AddCommand(auditcmd.Commands(c)...)
	operator := operatorcmd.NewCommand(c, offline.NewSnapshotInspectCommand(c), servercmd.Restore)
	operator.AddCommand(servercmd.OperatorCommands(c)...)

	add(groupUse, transitcmd.CryptoCommands(c)...)
	add(groupUse, jwt, jwtcmd.NewGrantCommand(c))
	add(groupKeys, transitcmd.NewKeyCommand(c), mountcmd.NewCommand(c), jwtcmd.NewIssuerCommand(c), jwtcmd.NewProfileCommand(c), jwtcmd.NewClientCommand(c))
	add(groupAccess, authcmd.Commands(c)...)
	add(groupOperate, applycmd.Commands(c)...)
	add(groupOperate, servercmd.NewCommand(), operator, operatorcmd.NewStatusCommand(c), audit, tlscmd.NewCommand(c), benchcmd.NewCommand(c))
	add(groupOther, buildinfo.NewCommand(c))
	addCompletion(c, root)
	root.SetHelpCommandGroupID(groupOther)
	root.SetCompletionCommandGroupID(groupOther)
	root.SetUsageTemplate(root.UsageTemplate() + environmentHelp)
	return root
}

const environmentHelp = `{{if not .HasParent}}
Environment:
  SIGNET_ADDR         address of the server (https://127.0.0.1:8200), or of several
                      nodes of one cluster with commas between them: the first one
                      that serves is used; status and unseal go to every node, and
                      single-node commands, such as seal, to the first only
  SIGNET_TOKEN        token; without it the one that "signet login" stored
  SIGNET_ROLE         without either token, each command logs in with this role and:
  SIGNET_JWT_FILE     a file with the JWT of a CI job or a Pod, or
  SIGNET_JWT          the JWT itself
  SIGNET_AUTH_METHOD  jwt (the default), kubernetes or cert
  SIGNET_AUTH_MOUNT   the method's path below auth/ (default: its name)
  SIGNET_CACERT       PEM file of the CA of the server's certificate
  SIGNET_CLIENT_CERT  PEM file of a client certificate
  SIGNET_CLIENT_KEY   PEM file of its key
  SIGNET_FORMAT       table or json
  SIGNET_MIN_STREAM_VERSION
                      2 makes decrypt and rewrap reject streams of version 1

Exit codes: 0 done, 1 server or network error, 2 usage, 3 sealed, 4 negative verdict,
            5 incomplete answer from the audit logs, 6 a key has leaked,
            7 the cluster differs from the files
{{end}}`
