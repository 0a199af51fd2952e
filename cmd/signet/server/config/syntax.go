//go:build linux || darwin

package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/internal/hclfile"
)

// otherFormat returns an error if a file that does not parse is in another language.
func otherFormat(file string) error {
	format := map[string]string{".yaml": "YAML", ".yml": "YAML", ".toml": "TOML"}[filepath.Ext(file)]
	if format == "" {
		return nil
	}
	return &lineError{file, 0, fmt.Errorf(`%s is not supported; write the configuration in JSON, or in HCL with lines such as data_dir = "/var/lib/signet"`, format)}
}

const notExpanded = `this placeholder is not expanded; write an environment variable in a quoted string, as "${NAME}", without a default or a function`

var (
	// placeholder matches what a shell, a template or Vault would replace.
	placeholder = regexp.MustCompile(`\$[{(A-Z_]|\{\{|\benv\(|^(env|file|string)://`)
	// fieldStart matches a line up to the value of its field.
	fieldStart = regexp.MustCompile(`^\s*([a-z_]+)\s*=`)
	// goodString matches a quoted string with no placeholder but ${NAME}.
	goodString = regexp.MustCompile(`"(?:[^"$\{]|\$\{\w+\})*"`)
)

// syntaxErrors converts HCL's diagnostics for text to errors with a file and line.
func (c *Config) syntaxErrors(text []byte, all hcl.Diagnostics) (out []error) {
	odd, lines := oddCharacters(text), bytes.Split(text, []byte("\n"))
	for _, d := range all {
		if d.Subject == nil {
			return []error{fmt.Errorf("configuration: %w", all)}
		}
		line, detail := d.Subject.Start.Line, strings.TrimSuffix(strings.ReplaceAll(d.Detail, "\n", " "), ".")
		message := strings.ToLower(d.Summary) + "; "
		switch unknown := d.Summary == "Unsupported argument" || d.Summary == "Unsupported block type"; {
		case strings.HasSuffix(detail, "value must be known") && len(out) > 0:
			continue // it follows from the error before it
		case d.Summary == hclfile.LimitSummary:
			return []error{&lineError{c.file, line, errors.New(message + detail)}} // the other errors follow from it
		case odd[line] != "":
			message = odd[line]
		case unknown:
			advice, wanted := c.explainName(strings.Trim(string(d.Subject.SliceBytes(text)), `"`), d.Subject.Start, detail)
			if !wanted {
				continue
			}
			message += advice
		case line <= len(lines) && placeholder.Match(goodString.ReplaceAll(lines[line-1], nil)) && (c.body == nil || strings.HasSuffix(d.Summary, "not allowed")):
			message = notExpanded
		case d.Summary == "Unsuitable value type":
			message = c.fieldAt(lines, d.Subject.Start) + "wrong type of value; " + strings.TrimPrefix(detail, "Unsuitable value: ")
		default:
			field := c.fieldAt(lines, d.Subject.Start)
			message = field + strings.TrimPrefix(message, field) + cmp.Or(map[string]string{
				"Missing newline after argument": `each field needs a line of its own, and a value such as "64MiB" or "24h" needs quotes`,
				"Variables not allowed":          `a string needs quotes, such as "n1"; true and false are lower case`,
				"Invalid JSON keyword":           `a string needs quotes; true, false and null are lower case`, // HCL's text would quote it
				"Missing kind for listener":      `write listener "tcp" {`,
				"Missing kind for seal":          `write its type, as in seal "transit" {`,
				"Missing kind for sink":          `write its type, as in sink "syslog" {`,
				"Missing name for witness":       `give it a name, as in witness "example" {`,
				"Missing name for device":        `give it a name, as in device "hsm" {`,
				"Extraneous label for audit":     `write audit { … }: the log is always on, and sink blocks in it send copies elsewhere`,
			}[d.Summary], detail)
		}
		err := &lineError{c.file, line, errors.New(message)}
		if !slices.ContainsFunc(out, func(other error) bool { return other.Error() == err.Error() }) {
			out = append(out, err)
		}
	}
	return out
}

// fieldAt returns the name of the field whose value is at a position, followed by ": ", or "" if there is none.
func (c *Config) fieldAt(lines [][]byte, at hcl.Pos) string {
	if c.body != nil {
		for _, a := range attributesOf(c.body) {
			if a.Expr.Range().ContainsOffset(at.Byte) {
				return a.Name + ": "
			}
		}
	} else if 0 < at.Line && at.Line <= len(lines) { // the file could not be parsed
		if found := fieldStart.FindSubmatch(lines[at.Line-1]); found != nil && at.Column > len(found[0]) {
			return string(found[1]) + ": "
		}
	}
	return ""
}

// oddCharacters describes, by line, the first character outside of comments that looks like another
// or like none. In a string, letters and symbols of any script are fine.
func oddCharacters(text []byte) map[int]string {
	found := map[int]string{}
	tokens, _ := hclsyntax.LexConfig(text, "", hcl.InitialPos) // the parser reports the same
	for _, t := range tokens {
		inString := t.Type == hclsyntax.TokenQuotedLit || t.Type == hclsyntax.TokenStringLit
		for i, r := range string(t.Bytes) {
			name, remedy := describeCharacter(r, inString)
			if name == "" || t.Type == hclsyntax.TokenComment || found[t.Range.Start.Line] != "" {
				continue
			}
			_, column := savedtext.Position(text, t.Range.Start.Byte+i)
			found[t.Range.Start.Line] = fmt.Sprintf("column %d has %s; %s", column, name, remedy)
		}
	}
	return found
}

func describeCharacter(r rune, inString bool) (name, remedy string) {
	switch {
	case r >= ' ' && r <= '~' || r == '\t' || r == '\n' || r == '\r':
		return "", ""
	case r == utf8.RuneError:
		return "a byte that is not UTF-8", "retype it, and save the file as UTF-8"
	case r == '\u00a0' || r == '\u202f':
		name, remedy = "a no-break space", "type a plain space"
	case unicode.Is(unicode.Zs, r):
		name, remedy = "a typographic space", "type a plain space"
	case !unicode.IsGraphic(r):
		name, remedy = "an invisible character", "delete it"
	case unicode.Is(unicode.Quotation_Mark, r):
		name, remedy = "a typographic (smart) quote", `type a straight one: "`
	case unicode.Is(unicode.Dash, r):
		name, remedy = "a typographic dash", "type a hyphen"
	case inString:
		return "", ""
	default:
		name, remedy = "a character that is not ASCII", "retype it"
	}
	return fmt.Sprintf("%s (%U)", name, r), remedy
}
