package authcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/internal/hclfile"
)

// policyCheck holds the arguments of signet policy check.
type policyCheck struct {
	req  wire.PolicyCheckRequest
	file string
}

func newPolicyCheckCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check [PATH]", Short: "show whether a path is allowed, and which policy rule decides that",
		Long: `Shows the capabilities that are granted on a path, the rule and policy that
grant them, and why other matching rules don't apply.

By default, the command checks your current token. Use --accessor to check
another token, --policy to check only the named policies, or --file to check a
policy that you haven't stored. With --draft-of, the file takes the place of one
of the checked policies. Checking other tokens or policies requires sudo on
sys/policies/check, or read on each policy.

Without PATH, --file only validates the policy and reports the position of any
error. Exits with 4 if access is denied or the policy is invalid.`,
		Example: "  signet policy check transit/sign/web --capability update\n" +
			"  signet policy check transit/sign/web --policy web --policy default\n  signet policy check --file web.hcl",
	}
	var q policyCheck
	f := cmd.Flags()
	capabilities := f.StringSlice("capability", nil,
		"capability to check for: create, read, update, delete, list, or sudo (repeatable)")
	policies := f.StringSlice("policy", nil, "check the policy with this `name` (repeatable)")
	accessor := f.String("accessor", "", "check the token with this `accessor`")
	f.StringVar(&q.file, "file", "", "check the policy in this `file`, or - for stdin")
	f.StringVar(&q.req.DraftOf, "draft-of", "", "check --file in place of the policy with this `name`")
	cli.Single(cmd, "accessor", "file", "draft-of")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) > 1:
			return cli.Usage(cmd, "too many arguments: "+cli.Printable(args[1]))
		case countTrue(f.Changed("policy"), f.Changed("accessor"), f.Changed("file") && q.req.DraftOf == "") > 1:
			return cli.Usage(cmd, "use only one of --policy, --accessor, and --file")
		case f.Changed("file") && q.file == "", f.Changed("accessor") && *accessor == "":
			return cli.Usage(cmd, "--file and --accessor can't be empty; omit them to check the current token")
		case f.Changed("draft-of") && (q.req.DraftOf == "" || q.file == "" || len(args) == 0):
			return cli.Usage(cmd, "--draft-of requires a policy name, --file, and a PATH argument")
		case len(args) == 0 && q.file == "":
			return cli.Usage(cmd, "PATH is missing")
		case len(args) == 0 && len(*capabilities) > 0:
			return cli.Usage(cmd, "PATH is missing, and --capability requires it")
		}
		return nil
	}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		if len(args) > 0 {
			if q.req.Path = args[0]; q.req.Path == "" {
				return cli.Usage(cmd, "PATH is empty")
			}
		}
		q.req.Capabilities, q.req.Policies = *capabilities, *policies
		cli.SetIfChanged(f.Changed("accessor"), &q.req.Accessor, wire.StringOf(*accessor))
		return checkPolicy(ctx, c, &q)
	})
}

func checkPolicy(ctx context.Context, c *cli.Env, q *policyCheck) error {
	if q.file != "" {
		text, err := c.ReadText(q.file, maxPolicy)
		if err != nil {
			return err
		}
		q.req.Policy = wire.StringOf(string(hclfile.Pasted(text)))
	}
	cl, err := c.Connect()
	if err != nil {
		return err
	}
	if q.req.Path == "" {
		rules, err := cl.Sys().CheckPolicyText(ctx, q.req.Policy.Value)
		if err != nil {
			return invalidPolicy(c, q.file, err)
		}
		return c.Print(wire.PolicyTextData{Valid: true, Rules: rules}, cli.Line(fmt.Sprintf("valid: paths with a rule: %d", rules)))
	}
	data, err := cl.Sys().CheckPolicy(ctx, q.req)
	if err != nil {
		return invalidPolicy(c, q.file, err)
	}
	if err := c.Print(data, policyVerdict(data)); err != nil || data.Allowed {
		return err
	}
	return cli.ErrVerdict
}

// invalidPolicy handles an error from checking a policy file. If the server could not parse the
// policy, invalidPolicy prints the problem with its position in the file and returns
// cli.ErrVerdict. Other errors are returned unchanged.
func invalidPolicy(c *cli.Env, file string, err error) error {
	apiErr := (*client.Error)(nil)
	if file == "" || !errors.As(err, &apiErr) || apiErr.Code != wire.BadPolicy {
		return err
	}
	if file == "-" {
		file = "stdin"
	}
	text := strings.Join(apiErr.Errors, "; ")
	if place, ok := strings.CutPrefix(text, "policy:"); ok { // the server's error position starts with "policy:"; show the file name there instead
		text = file + ":" + place
	}
	out := struct {
		Valid bool   `json:"valid"`
		Error string `json:"error"`
	}{Error: text}
	if err := c.Print(out, cli.Line("invalid: "+cli.Printable(text))); err != nil {
		return err
	}
	return cli.ErrVerdict
}

// policyVerdict returns a function that prints the result of a policy check: the verdict, its
// reason, other matching rules and hints.
func policyVerdict(d wire.PolicyCheckData) func(io.Writer) error {
	return func(w io.Writer) error {
		word := "denied"
		if d.Allowed {
			word = "allowed"
		}
		capabilities := strings.Join(d.Needed, ", ")
		switch {
		case capabilities != "":
		case d.Allowed:
			capabilities = strings.Join(d.Capabilities, ", ")
		default:
			capabilities = "everything"
		}
		rows := []cli.Row{{"reason", d.Reason}}
		if d.Rule != nil && d.Rule.Path != "" {
			rows = append(rows, cli.Row{"rule", d.Rule.Path}, cli.Row{"policy", d.Rule.Policy}, cli.Row{"grants", d.Rule.Capabilities})
		}
		if err := cli.Line(fmt.Sprintf("%s: %s on %s", word, cli.Printable(capabilities), cli.Printable(d.Path)))(w); err != nil {
			return err
		}
		if err := cli.Columns(rows...)(w); err != nil {
			return err
		}
		if err := otherRules(d)(w); err != nil {
			return err
		}
		for _, h := range d.Hints {
			if err := cli.Line("hint: " + cli.Printable(h))(w); err != nil {
				return err
			}
		}
		return nil
	}
}

func otherRules(d wire.PolicyCheckData) func(io.Writer) error {
	if len(d.Others) == 0 {
		return func(io.Writer) error { return nil }
	}
	rows := []cli.Row{{"OTHER RULE", "POLICY", "GRANTS", "DOES NOT COUNT"}}
	for _, o := range d.Others {
		rows = append(rows, cli.Row{o.Path, o.Policy, o.Capabilities, o.Why})
	}
	if d.More > 0 {
		rows = append(rows, cli.Row{fmt.Sprintf("… and %d more", d.More), "", "", ""})
	}
	return cli.Columns(rows...)
}
