//go:build linux || darwin

package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// fieldError is a mistake in one field of the configuration that its syntax does
// not show.
type fieldError struct {
	field string
	err   error
	block [2]string // type and label of the block it stands in; empty for the first field of that name
}

func (e *fieldError) Error() string { return e.field + ": " + e.err.Error() }
func (e *fieldError) Unwrap() error { return e.err }

func wrong(field, format string, args ...any) error {
	return &fieldError{field: field, err: fmt.Errorf(format, args...)}
}

// wrongIn is wrong for a field whose name other blocks have too.
func wrongIn(block, label, field, format string, args ...any) error {
	return &fieldError{field: field, err: fmt.Errorf(format, args...), block: [2]string{block, label}}
}

// misread are mistakes in the syntax of the file, with file and line.
func misread(err error) []error {
	var all hcl.Diagnostics
	if !errors.As(err, &all) || slices.ContainsFunc(all, func(d *hcl.Diagnostic) bool { return d.Subject == nil }) {
		return []error{fmt.Errorf("configuration: %w", err)}
	}
	var out []error
	for _, d := range all {
		text := strings.TrimSuffix(strings.ReplaceAll(d.Detail, "\n", " "), ".")
		switch d.Summary {
		case "Missing newline after argument":
			text = `each field needs a line of its own, and a value such as "64MiB" or "24h" needs quotes`
		case "Variables not allowed":
			text = "a text stands in quotes, such as \"n1\""
		}
		out = append(out, &placed{d.Subject.Filename, d.Subject.Start.Line, fmt.Errorf("%s; %s", strings.ToLower(d.Summary), text)})
	}
	return out
}

// placed is a mistake at a line of the configuration; line 0 where the file does not have
// the field, since its default is at fault or it is missing.
type placed struct {
	file string
	line int
	err  error
}

func (e *placed) Error() string {
	if e.line == 0 {
		return fmt.Sprintf("configuration: %s: %v", e.file, e.err)
	}
	return fmt.Sprintf("configuration: %s:%d: %v", e.file, e.line, e.err)
}

func (e *placed) Unwrap() error { return e.err }

// place adds the file and the line to a mistake in a field.
func (c *serverConfig) place(err error) error {
	var wrong *fieldError
	var done *placed
	if c.file == "" || !errors.As(err, &wrong) || errors.As(err, &done) {
		return err
	}
	line := 0
	if c.body != nil {
		line = lineIn(c.body, wrong.field, wrong.block, wrong.block[0] == "")
	}
	return &placed{c.file, line, err}
}

// lineIn returns the line of the first attribute or block called field, 0 if there is none;
// with a block, type and label, the first one inside of that.
func lineIn(body *hclsyntax.Body, field string, block [2]string, inside bool) int {
	first := 0
	found := func(line int) {
		if line != 0 && (first == 0 || line < first) {
			first = line
		}
	}
	if a := body.Attributes[field]; a != nil && inside {
		found(a.NameRange.Start.Line)
	}
	for _, b := range body.Blocks {
		if b.Type == field && inside {
			found(b.TypeRange.Start.Line)
		}
		found(lineIn(b.Body, field, block, inside || b.Type == block[0] && slices.Contains(b.Labels, block[1])))
	}
	return first
}

// placeAll places every mistake that errors.Join has put together, in the order of the
// lines. Beside a mistake of the syntax only those count that have a line of their own:
// others may follow from it.
func (c *serverConfig) placeAll(syntax []error, err error) error {
	all := slices.Clone(syntax)
	for _, one := range joined(err) {
		one = c.place(one)
		follows := slices.ContainsFunc(syntax, func(err error) bool { return lineOf(one) == 0 || lineOf(one) == lineOf(err) })
		if !follows {
			all = append(all, one)
		}
	}
	if len(all) == 0 {
		return nil
	}
	// What has no line stands at the end.
	slices.SortStableFunc(all, func(a, b error) int { return cmp.Compare(uint(lineOf(a)-1), uint(lineOf(b)-1)) })
	return mistakes(all)
}

// lineOf is the line of a mistake that was placed, 0 if it has none.
func lineOf(err error) int {
	if at := (*placed)(nil); errors.As(err, &at) {
		return at.line
	}
	return 0
}

// joined takes apart what errors.Join has put together, at every depth.
func joined(err error) []error {
	if err == nil {
		return nil
	}
	many, ok := err.(interface{ Unwrap() []error })
	if _, is := err.(*fieldError); !ok || is {
		return []error{err}
	}
	var out []error
	for _, one := range many.Unwrap() {
		out = append(out, joined(one)...)
	}
	return out
}
