package authcmd

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// A setting is a field of a method's configuration or role, with the flag that sets it.
type setting struct {
	field, flag string
	kind        kind
	help        string
}

type kind int

const (
	textKind kind = iota
	boolKind
	countKind
	durationKind
	leewayKind       // a duration that may be negative
	listKind         // split at commas
	valuesKind       // a list whose items may hold commas
	pairsKind        // name=value
	claimsKind       // name=value or name:=JSON, and several values for a name
	certificatesKind // a PEM file
	publicKeysKind   // a list of PEM files
	secretKind       // a file with a secret
)

func addSettingFlags(cmd *cobra.Command, settings []setting) {
	f := cmd.Flags()
	for _, s := range settings {
		switch s.kind {
		case textKind, leewayKind, certificatesKind, secretKind:
			f.String(s.flag, "", s.help)
		case boolKind:
			f.Bool(s.flag, false, s.help)
		case countKind:
			f.Var(cli.CountFlag{To: new(wire.Int)}, s.flag, s.help)
		case durationKind:
			f.Var(cli.DurationFlag{To: new(wire.Duration)}, s.flag, s.help)
		case listKind:
			f.StringSlice(s.flag, nil, s.help+" (repeatable)")
		default:
			f.StringArray(s.flag, nil, s.help+" (repeatable)")
		}
		if s.kind == claimsKind {
			cli.Whole(cmd, s.flag)
		}
		cli.FlagForField(cmd, s.flag, s.field)
	}
}

// fields is a request or a response, by the names of its JSON.
type fields map[string]any

// convert decodes the JSON of from into to. A number of no particular type becomes a jsontext.Value, so
// that a bound claim keeps all of its digits.
func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to, json.WithUnmarshalers(json.UnmarshalFromFunc(func(dec *jsontext.Decoder, to *any) error {
		if dec.PeekKind() != '0' {
			return errors.ErrUnsupported
		}
		number, err := dec.ReadValue()
		*to = number.Clone()
		return err
	})))
}

// givenSettings returns the fields of the command's --file, each replaced by its flag if that is given.
func givenSettings[Request, Response any](ctx context.Context, c *cli.Env, cmd *cobra.Command, settings []setting) (fields, error) {
	var stdin []string
	for _, s := range append([]setting{{flag: "file", kind: secretKind}}, settings...) {
		if value := cmd.Flag(s.flag).Value.String(); s.kind >= certificatesKind && (value == "-" || value == "[-]") {
			stdin = append(stdin, "--"+s.flag)
		}
	}
	if len(stdin) > 1 {
		return nil, cli.Usage(cmd, strings.Join(stdin, " and ")+" cannot both read stdin")
	}
	given := fields{}
	if file := cmd.Flag("file"); file.Changed {
		hint := "see one with: " + cmd.Parent().CommandPath() + " read -o json"
		saved, err := cli.ReadDocument[Request](c, file.Value.String(), hint, func() (none Response, _ error) { return none, client.ErrNotFound },
			"closed", "token_reviewer_jwt_set")
		if err == nil {
			err = convert(saved, &given)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, s := range settings {
		if !cmd.Flags().Changed(s.flag) {
			continue
		}
		value, err := s.value(ctx, c, cmd)
		if err != nil {
			return nil, err
		}
		given[s.field] = value
		if older, ok := strings.CutPrefix(s.field, "token_"); ok { // a file from a read has the setting under both names
			delete(given, older)
		}
	}
	return given, nil
}

// value returns the field's value for the flag, which was given. An empty flag clears the field.
func (s setting) value(ctx context.Context, c *cli.Env, cmd *cobra.Command) (any, error) {
	f := cmd.Flags()
	text := f.Lookup(s.flag).Value.String()
	switch s.kind {
	case textKind, countKind, durationKind:
		return text, nil
	case leewayKind:
		if convert(text, new(wire.Leeway)) != nil || text == "" {
			return nil, cli.Usage(cmd, "--"+s.flag+" wants a duration such as 30s, or -1 for none")
		}
		return text, nil
	case boolKind:
		return f.GetBool(s.flag)
	case listKind:
		return f.GetStringSlice(s.flag)
	case certificatesKind:
		return c.ReadPEM(text, "CERTIFICATE", "")
	case secretKind:
		return readSecretSetting(ctx, c, s, text)
	}
	items, err := f.GetStringArray(s.flag)
	items = slices.DeleteFunc(items, func(item string) bool { return item == "" })
	switch {
	case err != nil || s.kind == valuesKind:
		return items, err
	case s.kind == publicKeysKind:
		for i := 0; i < len(items) && err == nil; i++ {
			items[i], err = readPublicKeys(c, items[i])
		}
		return items, err
	}
	return s.pairs(cmd, items)
}

// privateJWK matches the member that makes a JWK a private or a symmetric key (RFC 7518, section 6).
var privateJWK = regexp.MustCompile(`"(?:d|k|priv)"\s*:`)

// readPublicKeys returns the text of a file with keys in PEM, a JWK or a JWK Set.
func readPublicKeys(c *cli.Env, name string) (string, error) {
	raw, err := c.ReadInput(name, cli.MaxInput)
	if err != nil {
		return "", err
	}
	defer clear(raw)
	text, err := savedtext.Decode(raw)
	switch {
	case err != nil || jsontext.Value(text).Kind() != '{':
		return cli.CheckPEM(raw, name, "PUBLIC KEY", "")
	case privateJWK.Match(text), bytes.Contains(text, []byte("PRIVATE KEY")):
		return "", cli.UsageError(cli.InputName(name)+" holds a private key, and was not sent", "give a file with only public keys")
	}
	return string(text), nil
}

func (s setting) pairs(cmd *cobra.Command, items []string) (fields, error) {
	pairs := fields{}
	for _, item := range items {
		name, text, ok := strings.Cut(item, "=")
		var value any = text
		if bare, isJSON := strings.CutSuffix(name, ":"); isJSON && s.kind == claimsKind {
			name, value = bare, nil
			ok = ok && convert(jsontext.Value(text), &value) == nil && text != ""
		}
		switch earlier, repeated := pairs[name]; {
		case !ok || name == "":
			return nil, cli.Usage(cmd, "--"+s.flag+" wants "+map[kind]string{pairsKind: "claim=key", claimsKind: "name=text or name:=JSON"}[s.kind])
		case text == "" && s.kind == claimsKind:
			return nil, cli.UsageError("--"+s.flag+" has no value for "+cli.Printable(name), `is a shell variable not set? for an empty claim, write name:='""'`)
		case repeated && s.kind == pairsKind:
			return nil, cli.Usage(cmd, "--"+s.flag+" has "+cli.Printable(name)+" twice")
		case repeated:
			value = append(asList(earlier), asList(value)...)
		}
		pairs[name] = value
	}
	return pairs, nil
}

func asList(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

// readSecretSetting never quotes the file's name, since people give the secret in its place.
func readSecretSetting(ctx context.Context, c *cli.Env, s setting, name string) (string, error) {
	if name != "-" && !cli.IsFile(name) {
		return "", cli.UsageError("--"+s.flag+" names no file, and is not shown because it may be the secret", "give a file, or - to type the secret or pipe it in")
	}
	if s.field == "token_reviewer_jwt" {
		raw, err := readCredential(ctx, c, name, "JWT")
		if err != nil {
			return "", err
		}
		jwt, err := client.ExtractJWT(raw, cli.InputName(name))
		if err != nil {
			return "", cli.UsageError("--"+s.flag+strings.TrimPrefix(err.Error(), client.ErrNoJWT.Error()), "")
		}
		return jwt.Reveal(), nil
	}
	raw, err := readCredential(ctx, c, name, "client secret")
	if err != nil {
		return "", err
	}
	text, err := savedtext.Decode(raw)
	secret := strings.TrimSpace(string(text)) // a provider's secret may have any character, so nothing else is removed
	if err != nil || secret == "" || strings.ContainsAny(secret, "\r\n") || jsontext.Value(secret).Kind() == '{' && jsontext.Value(secret).IsValid() {
		return "", cli.UsageError(cli.InputName(name)+" must hold only the client secret, as one line of text", "")
	}
	if savedtext.Secret(secret) != secret {
		c.Note("warning: the client secret seems to have quotes or a label, which are stored as part of it")
	}
	return secret, nil
}

// printSettings prints a configuration or a role. Its table has the fields that are set.
func printSettings(c *cli.Env, data any, settings []setting) error {
	var all fields
	if err := convert(data, &all); err != nil {
		return err
	}
	var rows []cli.Row
	for _, s := range append([]setting{{field: "closed"}, {field: "jwks_pairs"}, {field: "token_reviewer_jwt_set"}}, settings...) {
		text := cellOf(all[s.field])
		switch n, _ := strconv.ParseInt(text, 10, 64); {
		case s.kind == leewayKind && n < 0:
			text = "none"
		case s.kind == durationKind, s.kind == leewayKind:
			text = cli.Seconds(n, "")
		case s.kind == boolKind && all[s.field] == false:
			text = "no"
		case s.kind == countKind && n == 0:
			text = ""
		case text != "" && (s.kind == certificatesKind || s.kind == publicKeysKind || s.field == "jwks_pairs"):
			text = "set; see -o json"
		}
		if text != "" {
			rows = append(rows, cli.Row{s.field, text})
		}
	}
	return c.Print(data, cli.Columns(rows...))
}

// cellOf formats a JSON value, and returns "" for one that is not set.
func cellOf(value any) string {
	var parts []string
	switch value := value.(type) {
	case string:
		return value
	case bool:
		return map[bool]string{true: "yes"}[value]
	case jsontext.Value:
		return string(value)
	case []any:
		for _, item := range value {
			parts = append(parts, cellOf(item))
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			text, isText := value[name].(string)
			if !isText {
				raw, _ := json.Marshal(value[name])
				name, text = name+":", string(raw)
			}
			parts = append(parts, name+"="+text)
		}
	}
	return strings.Join(parts, ", ")
}
