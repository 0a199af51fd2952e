package jwtcmd

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms/profile"
)

// NewProfileCommand returns "signet profile".
func NewProfileCommand(c *cli.Env) *cobra.Command {
	return cli.Group("profile", "write, update, read, list and delete an issuer's token profiles",
		newProfileWriteCommand(c), newProfileUpdateCommand(c), newProfileReadCommand(c), newProfileListCommand(c), newProfileDeleteCommand(c))
}

func newProfileWriteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write ISSUER NAME [-f FILE|-]", Short: "create or replace a profile", Args: cli.ExactArgs("ISSUER", "NAME"),
		Long: `Creates or replaces a profile, which defines the allowed content of one kind of token.
Using the profile requires update on jwt/sign/ISSUER/NAME.

Settings that are not given return to their defaults. If that widens or resets an
existing profile, the command asks first at a terminal, and warns otherwise. To change
single settings, use signet profile update.

The flags cover the common settings. For the rest, use a JSON file (- for stdin):
the output of "signet profile read -o json", or its profile field.

Without --audience, callers may choose any audience. Without --allow, they may add any
claim that is not reserved. With --no-claims, they may add none.

--omit, --backdate, --scope-format, --scope-item and --header are for the profiles of an
outbound issuer, whose tokens a partner dictates.`,
		Example: `  signet profile write acme access --audience api://orders --subject '^user:' --scope orders:read
  signet profile write acme access --force 'tenant="{{application.metadata.tenant}}"' --no-claims
  signet profile write acme sealed --encrypt-to recipient.jwk --encrypt-alg ECDH-ES+A256KW
  signet profile write entra assertion --omit client_id,kid --header 'x5t#S256=true'
  signet profile write acme id -f profile.json`,
	}
	given := addProfileInput(c, cmd, "the whole profile")
	confirm := cli.NewConfirmer(c, cmd)
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) error {
		p, err := given(ctx, j, args)
		if err != nil {
			return err
		}
		if err := confirm.Ask(ctx, args[1], func() string {
			next := p
			if issuer, _ := j.ReadIssuer(ctx, args[0]); issuer.Outbound && p.Typ.Value == "" {
				next.Typ = wire.StringOf(profile.OutboundType) // as the server will
			}
			return profileEffect(ctx, j, args[0], args[1], next)
		}); err != nil {
			return err
		}
		out, err := j.WriteProfile(ctx, args[0], args[1], p)
		if err != nil {
			return err
		}
		return c.Print(out, profileTable(out))
	})
}

func newProfileUpdateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "update ISSUER NAME", Short: "change the given settings of a profile", Args: cli.ExactArgs("ISSUER", "NAME"),
		Long: `Changes the given settings of an existing profile, and keeps all others. A repeatable
flag replaces its whole list, so repeat the values that are to stay. A JSON file has
only the fields to change.

--clear returns a field to its default, which for most limits allows anything. The
fields are typ, ttl, max_ttl, max_nbf, max_token_bytes, audience, subject, scopes,
claims.forced, claims.required, claims.allowed, claims.forbidden, claims.schema,
claims.per_login, encrypt, audit_claims, format, omit, backdate, scope_format and
header.`,
		Example: `  signet profile update acme access --ttl 5m
  signet profile update acme access --scope orders:read --scope orders:write --clear claims.required`,
	}
	given := addProfileInput(c, cmd, "the changes")
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Usage, _, _ = strings.Cut(f.Usage, " (default") }) // an absent flag changes nothing
	clear := cmd.Flags().StringSlice("clear", nil, "`field` to return to its default (repeatable)")
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) error {
		if err := refuseEmpty(cmd, "file", "typ", "subject", "encrypt-to", "encrypt-key", "format", "scope-format"); err != nil {
			return err
		}
		if changedProfileFlag(cmd) == "" && !cmd.Flags().Changed("file") && len(*clear) == 0 {
			return cli.Usage(cmd, "give at least one setting to change")
		}
		if none, _ := cmd.Flags().GetBool("no-claims"); !none && cmd.Flags().Changed("no-claims") && !cmd.Flags().Changed("allow") {
			return cli.UsageError("--no-claims=false does not say which claims to allow", "name them with --allow, or allow all with --clear claims.allowed")
		}
		p, err := given(ctx, j, args)
		if err != nil {
			return err
		}
		out, err := j.UpdateProfile(ctx, args[0], args[1], p, *clear...)
		if refused := (*client.Error)(nil); errors.As(err, &refused) && refused.Code == wire.UnknownField {
			return errors.New("the node is too old to update a profile, and changed nothing: upgrade it, or give all settings to signet profile write")
		} else if err != nil {
			return err
		}
		return c.Print(out, profileTable(out))
	})
}

// addProfileInput adds the flags that give a profile's settings, and returns the function that reads
// them. content says what a file holds.
func addProfileInput(c *cli.Env, cmd *cobra.Command, content string) func(context.Context, client.JWT, []string) (wire.Profile, error) {
	var p wire.Profile
	f := cmd.Flags()
	file := f.StringP("file", "f", "", "read "+content+" from a JSON `file`; - is stdin")
	addProfileFlags(cmd, &p)
	enc := addEncryptFlags(cmd)
	items := f.StringArray("scope-item", nil, "like --scope, for one `scope` that may hold spaces and commas; needs the scope format list (repeatable)")
	cli.Whole(cmd, "scope-item")
	none := f.Bool("no-claims", false, "do not let callers add claims")
	return func(ctx context.Context, j client.JWT, args []string) (_ wire.Profile, err error) {
		if *file != "" {
			if others := changedProfileFlag(cmd); others != "" {
				return p, cli.Usage(cmd, "-f defines "+content+", so --"+others+" cannot be used with it")
			}
			if p, err = readProfile(ctx, c, j, args, *file); err != nil {
				return p, err
			}
		}
		if err := applyEncryptFlags(c, cmd, enc, &p); err != nil {
			return p, err
		}
		p.Scopes = append(p.Scopes, *items...)
		if *none {
			if p.Claims.Allowed != nil {
				return p, cli.Usage(cmd, "either --allow or --no-claims")
			}
			p.Claims.Allowed = []string{}
		}
		return p, nil
	}
}

func addProfileFlags(cmd *cobra.Command, p *wire.Profile) {
	f := cmd.Flags()
	f.Var(cli.StringFlag{To: &p.Typ}, "typ", "typ header, a media type such as JWT (default at+jwt, or JWT for an outbound issuer)")
	f.Var(cli.DurationFlag{To: &p.TTL}, "ttl", "token lifetime if none is requested (default 15m)")
	f.Var(cli.DurationFlag{To: &p.MaxTTL}, "max-ttl", "maximum lifetime (default 1h)")
	f.Var(cli.DurationFlag{To: &p.MaxNBF}, "max-nbf", "maximum delay before a token becomes valid (default 0)")
	f.Var(cli.StringFlag{To: &p.Subject}, "subject", "regular `expression` that sub must match, such as ^user:")
	f.StringArrayVar(&p.Audience, "audience", nil, "allowed `audience` (repeatable)")
	f.StringArrayVar(&p.Scopes, "scope", nil, "allowed `scope` (repeatable)")
	f.StringArrayVar(&p.Claims.Required, "require", nil, "required `claim` (repeatable)")
	f.StringArrayVar(&p.Claims.Allowed, "allow", nil, "`claim` that callers may add; all others are rejected (repeatable)")
	f.StringArrayVar(&p.Claims.Forbidden, "forbid", nil, "forbidden `claim` (repeatable)")
	f.Var(forcedFlag{to: &p.Claims.Forced, noun: "claim"}, "force", "`claim=JSON` that the server always sets (repeatable)")
	f.StringArrayVar(&p.AuditClaims, "audit-claim", nil, "`claim` to record unhashed in the audit log (repeatable)")
	f.StringArrayVar(&p.Claims.PerLogin, "per-login", nil, "`claim` that stays with the login that got it, instead of being a right of the grant (repeatable)")
	f.Var(cli.StringFlag{To: &p.Format}, "format", "`format` of the tokens: jwt, or opaque if only Signet may read their claims (default jwt)")
	f.StringArrayVar(&p.Omit, "omit", nil, "`name` to leave out: the claim sub, aud, client_id, nbf, jti, or iat, or the header's kid or typ (repeatable)")
	f.Var(cli.DurationFlag{To: &p.Backdate}, "backdate", "how far iat lies in the past, at most 5m (default 0)")
	f.Var(cli.StringFlag{To: &p.ScopeFormat}, "scope-format", "`format` of the claim scope: string or list (default string)")
	f.Var(forcedFlag{to: &p.Header, noun: "member"}, "header", "`member=JSON` to add to the header; true for x5t, x5t#S256 or x5c takes the value from the key's certificate (repeatable)")
}

// changedProfileFlag returns the name of one profile-setting flag that the user passed, or "" if
// there is none.
func changedProfileFlag(cmd *cobra.Command) string {
	for _, name := range []string{
		"typ", "ttl", "max-ttl", "max-nbf", "subject", "audience", "scope", "require", "allow", "forbid", "force", "audit-claim", "no-claims",
		"encrypt-to", "encrypt-key", "encrypt-alg", "encrypt-enc", "per-login", "format", "omit", "backdate", "scope-format", "scope-item", "header",
	} {
		if cmd.Flags().Changed(name) {
			return name
		}
	}
	return ""
}

// readProfile reads a profile's settings from a file. args are the names of its issuer and itself.
func readProfile(ctx context.Context, c *cli.Env, j client.JWT, args []string, file string) (wire.Profile, error) {
	const hint = "see one with: signet profile read ISSUER NAME -o json"
	document, err := cli.ReadDocument[readback.Profile](c, file, hint, func() (wire.ProfileData, error) { return j.ReadProfile(ctx, args[0], args[1]) })
	if err != nil {
		return wire.Profile{}, err
	}
	if document.Merge.Set || document.Clear != nil {
		return wire.Profile{}, cli.UsageError(cli.InputName(file)+": merge and clear are not settings", "use signet profile update, and its --clear")
	}
	p, err := document.Settings()
	if err != nil {
		return p, cli.UsageError(cli.InputName(file)+": "+err.Error(), hint)
	}
	return p, nil
}

func newProfileReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read ISSUER NAME", Short: "show a profile", Args: cli.ExactArgs("ISSUER", "NAME")}
	return onJWT(c, cmd, func(ctx context.Context, j client.JWT, args []string) error {
		out, err := j.ReadProfile(ctx, args[0], args[1])
		if err != nil {
			return err
		}
		return c.Print(out, profileTable(out))
	})
}

func newProfileListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list ISSUER", Short: "list the profiles of an issuer", Args: cli.ExactArgs("ISSUER")}
	return onJWT(c, cmd, func(ctx context.Context, j client.JWT, args []string) error {
		names, err := j.ListProfiles(ctx, args[0])
		if err != nil {
			return err
		}
		return printNamesOfIssuer(ctx, c, j, args[0], names)
	})
}

func printNamesOfIssuer(ctx context.Context, c *cli.Env, j client.JWT, issuer string, names []string) error {
	return c.PrintNamesOf("issuer", issuer, names, func() error {
		_, err := j.ReadIssuer(ctx, issuer)
		return err
	})
}

func newProfileDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "delete ISSUER NAME", Short: "delete a profile", Args: cli.ExactArgs("ISSUER", "NAME"),
		Long: `Deletes a profile. Tokens already issued from it stay valid until they expire or are
revoked.`}
	return onJWT(c, cli.Idempotent(cmd), func(ctx context.Context, j client.JWT, args []string) error {
		_, readErr := j.ReadProfile(ctx, args[0], args[1])
		if err := j.DeleteProfile(ctx, args[0], args[1]); err != nil {
			return err
		}
		if errors.Is(readErr, client.ErrNotFound) { // only a note, because scripts read the output
			c.Note("warning: there was no profile named " + cli.Printable(args[1]))
		}
		return c.Print(map[string]string{"deleted": args[1]}, cli.Line("deleted: "+cli.Printable(args[1])))
	})
}

func profileTable(d wire.ProfileData) func(io.Writer) error {
	p := d.Profile
	claims := func(list []string, none string) string {
		if len(list) == 0 {
			return none
		}
		return strings.Join(list, ", ")
	}
	allowed := claims(p.Claims.Allowed, "none")
	if p.Claims.Allowed == nil {
		allowed = "any that is not reserved, forced or forbidden"
	}
	every := func(w wire.Duration) string { return cli.Seconds(int64(w.Value/time.Second), "0s") }
	encrypted := "no"
	if p.Encrypt != nil {
		encrypted = p.Encrypt.Alg.Value + ", " + p.Encrypt.Enc.Value
		if p.Encrypt.TransitKey.Value != "" {
			encrypted += ", with the transit key " + p.Encrypt.TransitKey.Value
		}
	}
	rows := []cli.Row{
		{"name", d.Name}, {"issuer", d.Issuer}, {"typ", p.Typ.Value},
		{"ttl", every(p.TTL)}, {"max ttl", every(p.MaxTTL)}, {"max nbf", every(p.MaxNBF)},
		{"audience", claims(p.Audience, "any")}, {"subject", claims(nonEmpty(p.Subject.Value), "any")}, {"scopes", claims(p.Scopes, "none")},
		{"forced claims", claims(forcedText(p.Claims.Forced), "none")}, {"required claims", claims(p.Claims.Required, "none")},
		{"allowed claims", allowed}, {"forbidden claims", claims(p.Claims.Forbidden, "none")},
		{"schema", len(p.Claims.Schema) > 0 && p.Claims.Schema.Kind() != 'n'}, {"max token bytes", p.MaxTokenBytes.Value},
		{"encrypted", encrypted}, {"audited claims", claims(p.AuditClaims, "none")},
	}
	for _, row := range []cli.Row{ // few profiles have these
		{"per-login claims", claims(p.Claims.PerLogin, "")}, {"format", p.Format.Value}, {"omits", claims(p.Omit, "")},
		{"backdate", cli.Seconds(int64(p.Backdate.Value/time.Second), "")}, {"scope format", p.ScopeFormat.Value}, {"header", claims(forcedText(p.Header), "")},
	} {
		if row[1] != "" {
			rows = append(rows, row)
		}
	}
	if d.IDTokens {
		rows = append(rows, cli.Row{"ID tokens", true})
	}
	return cli.Columns(rows...)
}

func nonEmpty(text string) []string {
	if text == "" {
		return nil
	}
	return []string{text}
}

func forcedText(forced map[string]jsontext.Value) (out []string) {
	for _, name := range slices.Sorted(maps.Keys(forced)) {
		out = append(out, name+"="+string(forced[name]))
	}
	return out
}

// forcedFlag is a repeatable flag that collects a profile's forced claims or header members, each given as NAME=JSON.
type forcedFlag struct {
	cli.Repeatable
	to   *map[string]jsontext.Value
	noun string
}

func (f forcedFlag) String() string { return "" }

func (f forcedFlag) Set(text string) error {
	name, value, ok := strings.Cut(text, "=")
	if v := jsontext.Value(value); !ok || name == "" || !v.IsValid() {
		return errors.New("want " + f.Type() + `, such as n=1 or tenant='"acme"'`)
	}
	if *f.to == nil {
		*f.to = map[string]jsontext.Value{}
	}
	if _, twice := (*f.to)[name]; twice {
		return errors.New("the " + f.noun + " is forced twice")
	}
	(*f.to)[name] = jsontext.Value(value)
	return nil
}

func (f forcedFlag) Type() string { return f.noun + "=JSON" }
