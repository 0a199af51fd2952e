package jwtcmd

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// NewClientCommand returns "signet client".
func NewClientCommand(c *cli.Env) *cobra.Command {
	return cli.Group("client", "write, read, list and delete an issuer's OAuth clients",
		newClientWriteCommand(c), newClientReadCommand(c), newClientListCommand(c), newClientDeleteCommand(c))
}

func newClientWriteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write ISSUER NAME --profile PROFILE", Short: "create or replace an OAuth client", Args: cli.ExactArgs("ISSUER", "NAME"),
		Long: `Lets the application NAME use the issuer's token endpoint, with NAME as its client_id.
Register the application first: signet application write NAME

The command replaces all settings of an existing client, and keeps its grants. If that
drops or changes a setting, it asks first at a terminal, and warns otherwise. To change
one setting, give the others with -f, as "signet client read -o json" prints them.

The client's secrets are the secret ids of one of the application's roles. A page or a
phone app cannot keep a secret: give it --auth-method none and --dpop, which binds its
tokens to a key that it holds. If it cannot make DPoP proofs, --allow-unbound-tokens
accepts that whoever steals its tokens can use them.`,
		Example: `  signet client write acme web --profile access --grant-type client_credentials
  signet client write acme shop --profile access --grant-type authorization_code,refresh_token \
    --redirect-uri https://shop.example/cb --auth-method none --dpop
  signet client read acme shop -o json | signet client write acme shop -f - --profile access,stock`,
	}
	var req wire.OAuthClient
	f := cmd.Flags()
	f.StringSliceVar(&req.Profiles, "profile", nil, "`profile` of the client's access tokens (required, repeatable)")
	f.StringSliceVar(&req.GrantTypes, "grant-type", nil, "allowed grant `type`: authorization_code (default), refresh_token or client_credentials (repeatable)")
	f.StringArrayVar(&req.RedirectURIs, "redirect-uri", nil, "`URI` that a code may be sent to; required for authorization_code (repeatable)")
	f.Var(cli.ChoiceFlag{To: &req.AuthMethod, Choices: []string{wire.AuthSecretBasic, wire.AuthSecretPost, wire.AuthNone}},
		"auth-method", "client_secret_basic (default), client_secret_post or none")
	f.StringVar(&req.AppRole, "approle", "", "`role` whose secret ids are the client's secrets (default: NAME)")
	bound := f.Bool("dpop", false, "bind the client's tokens to its key (RFC 9449)")
	unbound := f.Bool("allow-unbound-tokens", false, "accept that the tokens are bound to no key; --auth-method none needs this or --dpop")
	file := addFileFlag(cmd, "client")
	confirm := cli.NewConfirmer(c, cmd)
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) error {
		req.Profiles, req.GrantTypes = splitWords(req.Profiles), splitWords(req.GrantTypes)
		if *bound && *unbound {
			return cli.Usage(cmd, "--dpop and --allow-unbound-tokens contradict each other")
		}
		cli.SetIfChanged(f.Changed("dpop") || *unbound, &req.DPoPBound, wire.BoolOf(*bound))
		if cmd.Flags().Changed("file") {
			saved, err := cli.ReadDocument[wire.OAuthClient](c, *file, "see one with: signet client read ISSUER NAME -o json",
				func() (wire.OAuthClientData, error) { return j.ReadClient(ctx, args[0], args[1]) })
			if err != nil {
				return err
			}
			*unbound = *unbound || saved.AuthMethod == wire.AuthNone && saved.DPoPBound == wire.BoolOf(false)
			if err := cli.Overlay(&saved, req); err != nil {
				return err
			}
			req = saved
		}
		switch {
		case len(req.Profiles) == 0:
			return cli.UsageError("--profile is missing", "see the profiles with: signet profile list "+cli.Printable(args[0]))
		case slices.ContainsFunc(req.RedirectURIs, nextURI.MatchString):
			return cli.UsageError("--redirect-uri takes one URI, but was given a list", "repeat --redirect-uri for each URI; percent-encode a URI that is part of another")
		case req.AuthMethod == wire.AuthNone && !*unbound && !req.DPoPBound.Value:
			return cli.UsageError("whoever steals the tokens of a client without a secret can use them", "bind them to the client's key with --dpop, or accept that with --allow-unbound-tokens")
		}
		if err := confirm.Ask(ctx, args[1], func() string { return clientEffect(ctx, j, args[0], args[1], req) }); err != nil {
			return err
		}
		out, err := j.WriteClient(ctx, args[0], args[1], req)
		if err != nil {
			return err
		}
		return c.Print(out, clientTable(out))
	})
}

func newClientReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read ISSUER NAME", Short: "show an OAuth client", Args: cli.ExactArgs("ISSUER", "NAME")}
	return onJWT(c, cmd, func(ctx context.Context, j client.JWT, args []string) error {
		out, err := j.ReadClient(ctx, args[0], args[1])
		if err != nil {
			return err
		}
		return c.Print(out, clientTable(out))
	})
}

func newClientListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list ISSUER", Short: "list the OAuth clients of an issuer", Args: cli.ExactArgs("ISSUER")}
	return onJWT(c, cmd, func(ctx context.Context, j client.JWT, args []string) error {
		names, err := j.ListClients(ctx, args[0])
		if err != nil {
			return err
		}
		return printNamesOfIssuer(ctx, c, j, args[0], names)
	})
}

func newClientDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete ISSUER NAME", Short: "delete an OAuth client", Args: cli.ExactArgs("ISSUER", "NAME"),
		Long: `Deletes a client with all its grants and refresh tokens. This cannot be undone. Its
access tokens stay valid until they expire, or until:
signet jwt revoke ISSUER --client-id NAME`,
	}
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) error {
		_, readErr := j.ReadClient(ctx, args[0], args[1])
		if err := j.DeleteClient(ctx, args[0], args[1]); err != nil {
			return err
		}
		return c.PrintDeleted(args[1], "client", readErr)
	})
}

func clientTable(d wire.OAuthClientData) func(io.Writer) error {
	return cli.Columns(
		cli.Row{"name", d.Name}, cli.Row{"issuer", d.Issuer}, cli.Row{"grant types", d.GrantTypes}, cli.Row{"profiles", d.Profiles},
		cli.Row{"redirect uris", d.RedirectURIs}, cli.Row{"auth method", d.AuthMethod}, cli.Row{"approle", cmp.Or(d.AppRole, "none")},
		cli.Row{"dpop", d.DPoPBound.Value}, cli.Row{"created", d.CreationTime}, cli.Row{"updated", d.UpdateTime},
	)
}
