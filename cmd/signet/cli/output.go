package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/signet-kms/signet/client/savedtext"
	"golang.org/x/term"
)

// Format returns the selected output format, "table" or "json".
func (c *Env) Format() (string, error) {
	format, from := c.output, "--output"
	if format == "" {
		format, from = savedtext.Getenv("SIGNET_FORMAT"), "SIGNET_FORMAT"
	}
	switch format = strings.ToLower(format); {
	case c.field != "" && (format == "" || format == "table" || format == "json"):
		return "json", nil
	case format == "":
		return "table", nil
	case format == "table" || format == "json":
		return format, nil
	}
	return "", fmt.Errorf("%s must be table or json, not %q", from, format)
}

// Print writes a result to stdout. With JSON output it encodes value. With table output it calls
// the table function.
func (c *Env) Print(value any, table func(io.Writer) error) error {
	format, err := c.Format()
	if err != nil {
		return err
	}
	if format == "json" {
		return c.PrintJSON(value)
	}
	return wrapWriteError(table(c.Stdout))
}

// PrintJSON writes value to stdout as JSON, whatever the selected format. It also escapes the
// unprintable characters that JSON allows, such as DEL, C1 controls and bidirectional overrides,
// because other clients choose some of the values.
func (c *Env) PrintJSON(value any) error {
	// Unlike encoding/json, this encoder does not redact wire.Secret values. The CLI relies on that
	// to print new tokens and shares.
	text, err := json.Marshal(value, json.Deterministic(true), jsontext.WithIndent("  "))
	if err != nil {
		return err
	}
	if c.field != "" {
		return c.printField(text)
	}
	out := make([]byte, 0, len(text)+1)
	for _, r := range string(text) {
		if r == '\n' || unicode.IsGraphic(r) {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	_, err = c.Stdout.Write(append(out, '\n'))
	return wrapWriteError(err)
}

// PrintVerdict prints the result of a check, like Print. If the check failed (positive is false),
// it then returns ErrVerdict so that the command exits with a nonzero status.
func (c *Env) PrintVerdict(value any, positive bool, table func(io.Writer) error) error {
	if err := c.Print(value, table); positive || err != nil && !errors.Is(err, errNoField) {
		return err
	}
	return ErrVerdict
}

// wrapWriteError adds context to an error from writing a command's result.
func wrapWriteError(err error) error {
	if err != nil {
		return fmt.Errorf("write the result: %w", err)
	}
	return nil
}

// Line returns a function that writes text as a single line, for use with [Env.Print].
func Line(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text+"\n")
		return err
	}
}

// Lines returns a function that writes one name per line, for use with [Env.Print].
func Lines(names []string) func(io.Writer) error {
	return func(w io.Writer) error {
		for _, name := range names {
			if _, err := io.WriteString(w, Printable(name)+"\n"); err != nil {
				return err
			}
		}
		return nil
	}
}

// A Row holds the cells of one table line.
type Row []any

// Columns returns a function that writes rows in aligned columns, for use with [Env.Print]. At a terminal, it
// applies terminalText.
func Columns(rows ...Row) func(io.Writer) error {
	return func(w io.Writer) error {
		tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
		terminal := isTerminal(w)
		for n, r := range rows {
			if terminal {
				r = reworded(r, n == 0)
			}
			cells := make([]string, len(r))
			for i, cell := range r {
				cells[i] = Cell(cell)
			}
			if _, err := io.WriteString(tw, strings.Join(cells, "\t")+"\n"); err != nil {
				return err
			}
		}
		return tw.Flush()
	}
}

// Cell formats a value for a table.
func Cell(cell any) string {
	switch v := cell.(type) {
	case string:
		if v == "" {
			return "-"
		}
		return Printable(v)
	case Literal:
		return Cell(string(v))
	case bool:
		if v {
			return "yes"
		}
		return "no"
	case time.Time:
		return v.UTC().Format(time.RFC3339)
	case []string:
		return Cell(strings.Join(v, ", "))
	default:
		return Printable(fmt.Sprint(v))
	}
}

// Seconds formats n seconds as a duration. For 0 it returns the given placeholder text.
func Seconds(n int64, none string) string {
	if n == 0 {
		return none
	}
	return (time.Duration(n) * time.Second).String()
}

// Printable makes untrusted text safe for a terminal by quoting it if it contains non-graphic
// characters.
func Printable(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) || r == unicode.ReplacementChar }) {
		return strconv.QuoteToGraphic(s)
	}
	return s
}

// ToTerminal reports whether stdout is a terminal. If it is not, a script may be reading the output, whose existing
// columns, labels and units must not change.
func (c *Env) ToTerminal() bool { return isTerminal(c.Stdout) }

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Verbatim returns text unchanged for a pipe or file, and makes it Printable for a terminal.
func (c *Env) Verbatim(text string) string {
	if c.ToTerminal() {
		return Printable(text)
	}
	return text
}

// Progress returns a function that prints progress to stderr, at most once a second.
func (c *Env) Progress() func(step string, done, of int64) {
	next := time.Now().Add(time.Second)
	return func(step string, done, of int64) {
		if time.Now().Before(next) {
			return
		}
		next = time.Now().Add(time.Second)
		if of > 0 {
			step += fmt.Sprintf(": %s of %s", Size(done), Size(of))
		}
		c.Note(step)
	}
}
