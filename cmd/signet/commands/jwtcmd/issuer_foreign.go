package jwtcmd

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newIssuerForeignCommand(c *cli.Env) *cobra.Command {
	return cli.Group("foreign", "write, read, list and delete issuers outside Signet",
		newForeignWriteCommand(c), newForeignReadCommand(c), newForeignListCommand(c), newForeignDeleteCommand(c))
}

func newForeignWriteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write NAME", Short: "create or replace a foreign issuer", Args: cli.ExactArgs("NAME"),
		Long: `Creates or replaces a foreign issuer: an identity provider whose access tokens signet
jwt verify, signet jwt revoke and gateways then take under NAME. A write replaces all
settings, and every node fetches the keys again.

Give a --claim that only the provider's access tokens fit, or its ID tokens pass too.`,
		Example: `  signet issuer foreign write corp --issuer https://idp.example --jwks-url https://idp.example/keys \
    --alg RS256 --audience my-app --subject 'corp:{{sub}}' --max-ttl 24h --claim /typ=Bearer
  signet issuer foreign read corp -o json | signet issuer foreign write corp -f - --max-ttl 1h`,
	}
	var flags wire.ForeignIssuer
	f := cmd.Flags()
	f.StringArrayVar((*[]string)(&flags.Issuer), "issuer", nil, "accepted `iss` (repeatable; required)")
	f.Var(cli.StringFlag{To: &flags.JWKSURL}, "jwks-url", "https `URL` of the issuer's keys (required)")
	caFile := f.String("jwks-ca", "", "PEM `file` with the CA certificates for --jwks-url (default: the server's system CAs)")
	f.StringSliceVar(&flags.Algs, "alg", nil, "accepted `algorithm`, such as RS256 (repeatable; required)")
	f.StringArrayVar((*[]string)(&flags.Audience), "audience", nil, "accepted `audience` (repeatable; required)")
	f.Var(cli.StringFlag{To: &flags.Subject}, "subject", "`form` of a subject here, such as corp:{{sub}} (required)")
	f.Var(cli.DurationFlag{To: &flags.MaxTTL}, "max-ttl", "longest accepted lifetime of a token, at most 31d (required)")
	f.Var(cli.DurationFlag{To: &flags.Leeway}, "leeway", "clock skew tolerated in verification, at most 60s (default 30s)")
	claims := f.StringArray("claim", nil, "`/POINTER=VALUE` that a token must have; values for one pointer are alternatives (repeatable)")
	file := addFileFlag(cmd, "issuer foreign")
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) (err error) {
		if err := refuseEmpty(cmd, "file", "jwks-ca"); err != nil {
			return err
		}
		if flags.Claims, err = claimRules(cmd, *claims); err != nil {
			return err
		}
		if *caFile != "" {
			pem, err := c.ReadText(*caFile, 1<<20)
			if err != nil {
				return err
			}
			flags.JWKSCAPEM = wire.StringOf(string(pem))
		}
		var settings wire.ForeignIssuer
		if *file != "" {
			settings, err = cli.ReadDocument[wire.ForeignIssuer](c, *file, "see one with: signet issuer foreign read NAME -o json",
				func() (wire.ForeignIssuerData, error) { return j.ReadForeignIssuer(ctx, args[0]) })
		}
		if err = errors.Join(err, cli.Overlay(&settings, flags)); err != nil {
			return err
		}
		out, err := j.WriteForeignIssuer(ctx, args[0], settings)
		if err != nil {
			return err
		}
		return c.Print(out, foreignTable(out))
	})
}

// claimRules reads the values of --claim. It returns nil if there are none.
func claimRules(cmd *cobra.Command, given []string) (rules map[string][]string, err error) {
	for _, text := range given {
		pointer, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, cli.Usage(cmd, "--claim needs a JSON pointer and a value, such as /typ=Bearer")
		}
		if rules == nil {
			rules = map[string][]string{}
		}
		rules[pointer] = append(rules[pointer], value)
	}
	return rules, nil
}

func newForeignReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read NAME", Short: "show a foreign issuer", Args: cli.ExactArgs("NAME")}
	return onJWT(c, cmd, func(ctx context.Context, j client.JWT, args []string) error {
		out, err := j.ReadForeignIssuer(ctx, args[0])
		if err != nil {
			return err
		}
		return c.Print(out, foreignTable(out))
	})
}

func newForeignListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the foreign issuers", Args: cli.ExactArgs()}
	return onJWT(c, cmd, func(ctx context.Context, j client.JWT, _ []string) error {
		names, err := j.ListForeignIssuers(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func newForeignDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "delete NAME", Short: "delete a foreign issuer", Args: cli.ExactArgs("NAME"),
		Long: `Deletes a foreign issuer. Its tokens are no longer accepted. Their revocations stay, and
apply to a later foreign issuer with the same iss.`}
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) error {
		_, readErr := j.ReadForeignIssuer(ctx, args[0])
		if err := j.DeleteForeignIssuer(ctx, args[0]); err != nil {
			return err
		}
		if errors.Is(readErr, client.ErrNotFound) { // only a note, because scripts read the output
			c.Note("warning: there was no foreign issuer named " + cli.Printable(args[0]))
		}
		return c.Print(map[string]string{"deleted": args[0]}, cli.Line("deleted: "+cli.Printable(args[0])))
	})
}

func foreignTable(d wire.ForeignIssuerData) func(io.Writer) error {
	seconds := func(d wire.Duration) string { return cli.Seconds(int64(d.Value/time.Second), "0s") }
	rows := []cli.Row{
		{"name", d.Name}, {"issuer", []string(d.Issuer)}, {"jwks url", d.JWKSURL.Value}, {"own ca", d.JWKSCAPEM.Value != ""}, {"algs", d.Algs},
		{"audience", []string(d.Audience)}, {"subject", d.Subject.Value}, {"max ttl", seconds(d.MaxTTL)}, {"leeway", seconds(d.Leeway)},
	}
	for _, pointer := range slices.Sorted(maps.Keys(d.Claims)) {
		rows = append(rows, cli.Row{"claim " + pointer, d.Claims[pointer]})
	}
	if d.Closed {
		rows = append(rows, cli.Row{"closed", "by a restore: it accepts no token until it is written again"})
	}
	if d.KeysError != "" {
		rows = append(rows, cli.Row{"keys error", d.KeysError})
	}
	return cli.Columns(rows...)
}
