package authcmd

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/mountcmd"
)

func newAuthCommand(c *cli.Env) *cobra.Command {
	group := cli.Group("auth", "let CI jobs, Pods, machines and people log in without a stored secret",
		newJWTMethodCommand(c, "jwt", "let CI jobs and others log in with another issuer's JWT",
			"--oidc-discovery-url https://token.actions.githubusercontent.com",
			"deploy --bound-audience https://signet.example \\\n    --bound-claim repository=acme/shop --bound-claim ref=refs/heads/main \\\n"+
				"    --claim-mapping run_id=run --policy signer --token-type batch --ttl 10m"),
		newJWTMethodCommand(c, "oidc", "let people log in at a single sign-on provider",
			"--oidc-discovery-url https://sso.example \\\n    --oidc-client-id signet --oidc-client-secret-file - --default-role staff",
			"staff --allowed-redirect-uri http://localhost:8250"+callbackPath+" \\\n    --bound-claim groups=security --user-claim email --oidc-scope email --policy admin \\\n    --ttl 8h --max-ttl 8h"),
		newKubernetesMethodCommand(c), newCertMethodCommand(c), newExplainCommand(c))
	group.AddCommand(mountcmd.AuthCommands(c)...)
	return group
}

// A method describes the commands for the configuration and the roles of one type of auth method.
type method[ConfigRequest, ConfigData, RoleRequest, RoleData any] struct {
	name, short                string
	configExample, roleExample string // arguments of the two write commands
	api                        func(cl *client.Client, mount string) client.ExternalAuth[ConfigRequest, ConfigData, RoleRequest, RoleData]
	config, role               []setting
	// roleDefaults, if set, returns the fields that a write sends unless they are given. It gets the results of reading the role.
	roleDefaults func(RoleData, error) fields
}

func (m method[_, _, _, _]) command(c *cli.Env) *cobra.Command {
	group := cli.Group(m.name, m.short,
		cli.Group("config", "manage the method's settings", m.writeConfig(c), m.readConfig(c)),
		cli.Group("role", "manage who may log in, and the tokens they get", m.writeRole(c), m.readRole(c), m.listRoles(c), m.deleteRole(c)))
	group.PersistentFlags().Var(cli.NonEmptyFlag{To: new(m.name)}, "mount", "`path` of the method below auth/")
	return group
}

// methodAction sets up a command that works on the mount that its --mount names.
func methodAction[API any](c *cli.Env, cmd *cobra.Command, api func(*client.Client, string) API, do func(ctx context.Context, api API, args []string) error) *cobra.Command {
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		mount := strings.TrimPrefix(strings.Trim(cmd.Flag("mount").Value.String(), "/"), "auth/")
		if err := checkMountType(ctx, cl, cmd, mount); err != nil {
			return err
		}
		return withMethodHints(cmd, mount, do(ctx, api(cl, mount), args))
	})
}

// checkMountType refuses a mount of another method. Methods share paths and ignore unknown fields, so a
// role would be written without its rules. A caller who may not read the mount goes unchecked.
func checkMountType(ctx context.Context, cl *client.Client, cmd *cobra.Command, mount string) error {
	want, isJWT := cmd.Parent().Parent().Name(), func(typ string) bool { return typ == "jwt" || typ == "oidc" }
	got, err := cl.Mounts().Read(ctx, "auth/"+mount)
	if err != nil || got.Type == want || isJWT(got.Type) && isJWT(want) {
		return nil
	}
	return cli.UsageError("auth/"+mount+" has the method "+got.Type+", not "+want, "choose another --mount; see them with: signet auth list")
}

// withMethodHints names what is missing, which the path of a request does not tell.
func withMethodHints(cmd *cobra.Command, mount string, err error) error {
	kind, typ, flag := cmd.Parent().Name(), cmd.Parent().Parent().Name(), ""
	if mount != typ {
		flag = " --mount " + mount
	}
	refused := (*client.Error)(nil)
	switch {
	case !errors.As(err, &refused) || !strings.HasPrefix(refused.Path, "auth/"+mount+"/") || refused.Path == "auth/"+mount+"/login":
		return err
	case refused.Code == wire.UnsupportedPath:
		return cli.WithHints(err, "enable it with: signet auth enable "+typ+flag, "see the mounts with: signet auth list")
	case refused.Code != wire.NotFound:
		return err
	case kind == "config":
		return cli.WithHints(errors.New("auth/"+mount+" has no settings yet"), "write them with: "+cmd.Parent().CommandPath()+" write"+flag)
	}
	return cli.WithHints(errors.New("no "+kind+" named "+cmd.Flags().Arg(0)+" in auth/"+mount), "see them with: "+cmd.Parent().CommandPath()+" list"+flag)
}

func printWritten(c *cli.Env, name string) error {
	return c.Print(map[string]string{"written": name}, cli.Line("written: "+cli.Printable(name)))
}

func (m method[CR, CD, RR, RD]) writeConfig(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write", Short: "replace the settings", Args: cli.ExactArgs(),
		Long:    "Replaces all settings, secrets included: those that are not given go back to their defaults.",
		Example: "  signet auth " + m.name + " config write " + m.configExample,
	}
	addSettingFlags(cmd, m.config)
	addFileFlag(cmd, "auth "+m.name+" config")
	return methodAction(c, cli.Idempotent(cmd), m.api, func(ctx context.Context, api client.ExternalAuth[CR, CD, RR, RD], _ []string) error {
		given, err := givenSettings[CR, CD](ctx, c, cmd, m.config)
		if err != nil {
			return err
		}
		if len(given) == 0 {
			return cli.Usage(cmd, "no setting is given")
		}
		var req CR
		if err := convert(given, &req); err != nil {
			return err
		}
		old, readErr := api.ReadConfig(ctx)
		if err := api.WriteConfig(ctx, req); err != nil {
			return err
		}
		if lost := droppedSettings(old, given, m.config); readErr == nil && lost != nil {
			c.Note("warning: a write replaces all settings, so these are no longer set: " + strings.Join(lost, ", "))
		}
		return printWritten(c, "config")
	})
}

// droppedSettings returns the fields of a configuration that were set in old and are not given.
func droppedSettings(old any, given fields, settings []setting) (lost []string) {
	var was fields
	_ = convert(old, &was) // it only serves a warning
	for _, s := range settings {
		if _, ok := given[s.field]; !ok && s.field != "disable_iss_validation" && cellOf(was[s.field])+cellOf(was[s.field+"_set"]) != "" {
			lost = append(lost, s.field)
		}
	}
	return lost
}

func (m method[CR, CD, RR, RD]) readConfig(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read", Short: "show the settings, without their secrets", Args: cli.ExactArgs()}
	return methodAction(c, cmd, m.api, func(ctx context.Context, api client.ExternalAuth[CR, CD, RR, RD], _ []string) error {
		config, err := api.ReadConfig(ctx)
		if err != nil {
			return err
		}
		return printSettings(c, config, m.config)
	})
}

func (m method[CR, CD, RR, RD]) writeRole(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write ROLE", Short: "create or update a role", Args: cli.ExactArgs("ROLE"),
		Long: `Creates a role, or updates the given fields of an existing one. A repeatable flag
replaces its whole list or map, so repeat what is to stay; an empty value clears it.
At a terminal, the command asks before it drops a binding. A login must pass all of the
role's rules; try them with signet auth explain.`,
		Example: "  signet auth " + m.name + " role write " + m.roleExample,
	}
	addSettingFlags(cmd, m.role)
	addFileFlag(cmd, "auth "+m.name+" role")
	confirm := cli.NewConfirmer(c, cmd)
	return methodAction(c, cli.Idempotent(cmd), m.api, func(ctx context.Context, api client.ExternalAuth[CR, CD, RR, RD], args []string) error {
		given, err := givenSettings[RR, RD](ctx, c, cmd, m.role)
		if err != nil {
			return err
		}
		all := fields{}
		if m.roleDefaults != nil {
			all = m.roleDefaults(api.ReadRole(ctx, args[0]))
		}
		maps.Copy(all, given)
		var req RR
		if err := convert(all, &req); err != nil {
			return err
		}
		if err := confirm.Ask(ctx, args[0], func() string {
			old, _ := api.ReadRole(ctx, args[0]) // a role that is new or cannot be read has no bindings
			return droppedBindings(old, given)
		}); err != nil {
			return err
		}
		if err := api.WriteRole(ctx, args[0], req); err != nil {
			return err
		}
		return printWritten(c, args[0])
	})
}

// droppedBindings describes the conditions of a role that a write of given removes, or returns "".
func droppedBindings(old any, given fields) string {
	var was, next fields
	_, _ = convert(old, &was), convert(given, &next) // it only serves a question
	var lost []string
	for field, value := range next {
		if claims, ok := was[field].(map[string]any); ok && field == "bound_claims" {
			kept, _ := value.(map[string]any)
			for name := range claims {
				if kept[name] == nil {
					lost = append(lost, field+"."+name)
				}
			}
		} else if binding.MatchString(field) && cellOf(was[field]) != "" && cellOf(value) == "" {
			lost = append(lost, field)
		}
	}
	if lost == nil {
		return ""
	}
	slices.Sort(lost)
	return "the role would no longer bind " + cli.Printable(strings.Join(lost, ", ")) + "; a flag replaces its whole list or map, so repeat what is to stay"
}

// binding matches the fields of a role that admit more when they are empty.
var binding = regexp.MustCompile(`^(bound_(subject|audiences)|token_bound_cidrs|required_extensions|allowed_(\w*names|\w+_sans|organization\w+))$`)

func (m method[CR, CD, RR, RD]) readRole(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read ROLE", Short: "show a role", Args: cli.ExactArgs("ROLE")}
	return methodAction(c, cmd, m.api, func(ctx context.Context, api client.ExternalAuth[CR, CD, RR, RD], args []string) error {
		role, err := api.ReadRole(ctx, args[0])
		if err != nil {
			return err
		}
		return printSettings(c, role, m.role)
	})
}

func (m method[CR, CD, RR, RD]) listRoles(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the roles", Args: cli.ExactArgs()}
	return methodAction(c, cmd, m.api, func(ctx context.Context, api client.ExternalAuth[CR, CD, RR, RD], _ []string) error {
		names, err := api.ListRoles(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func (m method[CR, CD, RR, RD]) deleteRole(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete ROLE", Short: "delete a role", Args: cli.ExactArgs("ROLE"),
		Long: "Deletes a role. Tokens of its logins stay until they expire, and cannot be renewed.",
	}
	return methodAction(c, cli.Idempotent(cmd), m.api, func(ctx context.Context, api client.ExternalAuth[CR, CD, RR, RD], args []string) error {
		_, readErr := api.ReadRole(ctx, args[0])
		if err := api.DeleteRole(ctx, args[0]); err != nil {
			return err
		}
		return c.PrintDeleted(args[0], "role", readErr)
	})
}

func newCRLCommand(c *cli.Env) *cobra.Command {
	action := func(cmd *cobra.Command, do func(ctx context.Context, api client.CertAuth, args []string) error) *cobra.Command {
		return methodAction(c, cmd, (*client.Client).CertAuth, do)
	}
	write := &cobra.Command{
		Use: "write NAME FILE", Short: "store or replace a revocation list", Args: cli.ExactArgs("NAME", "FILE"),
		Long: "Stores a certificate revocation list in PEM or DER. Signet fetches none, so write it\nagain whenever the CA issues a new one.",
	}
	return cli.Group("crl", "manage the lists of revoked certificates",
		action(cli.Idempotent(write), func(ctx context.Context, api client.CertAuth, args []string) error {
			crl, err := c.ReadPEM(args[1], "X509 CRL", "")
			if err == nil {
				err = api.WriteCRL(ctx, args[0], wire.CRLRequest{CRL: wire.StringOf(crl)})
			}
			if err != nil {
				return err
			}
			return printWritten(c, args[0])
		}),
		action(&cobra.Command{Use: "read NAME", Short: "print the revoked serial numbers, in decimal", Args: cli.ExactArgs("NAME")},
			func(ctx context.Context, api client.CertAuth, args []string) error {
				crl, err := api.ReadCRL(ctx, args[0])
				if err != nil {
					return err
				}
				return c.Print(crl, cli.Lines(slices.Sorted(maps.Keys(crl.Serials))))
			}),
		action(&cobra.Command{Use: "list", Short: "list the revocation lists", Args: cli.ExactArgs()},
			func(ctx context.Context, api client.CertAuth, _ []string) error {
				names, err := api.ListCRLs(ctx)
				if err != nil {
					return err
				}
				return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
			}),
		action(cli.Idempotent(&cobra.Command{Use: "delete NAME", Short: "delete a revocation list, so that its certificates can log in again", Args: cli.ExactArgs("NAME")}),
			func(ctx context.Context, api client.CertAuth, args []string) error {
				_, readErr := api.ReadCRL(ctx, args[0])
				if err := api.DeleteCRL(ctx, args[0]); err != nil {
					return err
				}
				return c.PrintDeleted(args[0], "revocation list", readErr)
			}),
	)
}
