package main

import (
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/buildinfo"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/agentcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/applycmd"
	"github.com/signet-kms/signet/cmd/signet/commands/approvalcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/auditcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/authcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/benchcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/jwtcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/mountcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/offline"
	"github.com/signet-kms/signet/cmd/signet/commands/operatorcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/pgpcmd"
	"github.com/signet-kms/signet/cmd/signet/commands/servercmd"
	"github.com/signet-kms/signet/cmd/signet/commands/tlscmd"
	"github.com/signet-kms/signet/cmd/signet/commands/transitcmd"
)

func main() {
	if pgpcmd.IsGPG(os.Args[0]) {
		os.Exit(pgpcmd.RunGPG(&cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}, os.Args[1:]))
	}
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes one command line and returns the exit code.
func run(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	c := &cli.Env{Stdin: stdin, Stdout: stdout, Stderr: stderr}
	root := newRootCommand(c)
	explainFIPSOnly(root)
	return c.Execute(root, args)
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
		Short: "sign, verify, encrypt, and decrypt with keys that never leave the server",
		Long: `Signet is a key management server. It stores your private keys, uses them to
sign, verify, encrypt, and decrypt on request, and records every use in an audit
log.`,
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
	add(groupUse, agentcmd.NewCommand(c), pgpcmd.NewCommand(c), jwt, jwtcmd.NewGrantCommand(c))
	add(groupKeys, transitcmd.NewKeyCommand(c), mountcmd.NewCommand(c), jwtcmd.NewIssuerCommand(c), jwtcmd.NewProfileCommand(c), jwtcmd.NewClientCommand(c))
	add(groupAccess, authcmd.Commands(c)...)
	add(groupAccess, approvalcmd.NewCommand(c))
	add(groupOperate, applycmd.Commands(c)...)
	add(groupOperate, servercmd.NewCommand(c), operator, operatorcmd.NewStatusCommand(c), audit, tlscmd.NewCommand(c), benchcmd.NewCommand(c))
	add(groupOther, buildinfo.NewCommand(c))
	addCompletion(c, root)
	root.SetHelpCommandGroupID(groupOther)
	root.SetCompletionCommandGroupID(groupOther)
	root.SetUsageTemplate(root.UsageTemplate() + environmentHelp)
	return root
}

const environmentHelp = `{{if not .HasParent}}
Environment:
  SIGNET_ADDR         address of the server (default https://127.0.0.1:8200), or
                      the comma-separated addresses of a cluster's nodes. Most
                      commands use the first node that is ready. The status and
                      unseal commands use every node. Commands that act on one
                      node, such as seal, use only the first address.
  SIGNET_TOKEN        token to use (default: the one that "signet login" stored)
  SIGNET_ROLE         role that each command logs in with if there is no token
  SIGNET_JWT_FILE     file with the JWT for that login, from a CI job or a Pod
  SIGNET_JWT          the JWT itself, as an alternative to SIGNET_JWT_FILE
  SIGNET_AUTH_METHOD  auth method for that login: jwt (default), kubernetes, or cert
  SIGNET_AUTH_MOUNT   the method's mount path, without auth/ (default: its name)
  SIGNET_CACERT       PEM file with the CA of the server's certificate
  SIGNET_CLIENT_CERT  PEM file with a client certificate
  SIGNET_CLIENT_KEY   PEM file with the client certificate's private key
  SIGNET_FORMAT       output format: table or json
  SIGNET_MIN_STREAM_VERSION
                      set to 2 to make decrypt and rewrap reject version 1 streams

Exit codes:
  0  success
  1  server or network error
  2  incorrect usage
  3  the server is sealed
  4  a check failed, such as the verification of a signature
  5  the result from the audit logs may be incomplete
  6  a key has leaked
  7  the cluster differs from the files (signet apply --dry-run)
{{end}}`
