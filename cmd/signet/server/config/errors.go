//go:build linux || darwin

package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/signet-kms/signet/cmd/signet/internal/problem"
	"github.com/signet-kms/signet/cmd/signet/server/certificate"
	"github.com/signet-kms/signet/raftstore"
)

// fieldError reports an invalid value in a configuration field.
type fieldError struct {
	field string
	err   error
	block [2]string // type and label of the block that contains the field; empty means any block
}

func (e *fieldError) Error() string { return e.field + ": " + e.err.Error() }
func (e *fieldError) Unwrap() error { return e.err }

func fieldErrorf(field, format string, args ...any) error {
	return &fieldError{field: field, err: fmt.Errorf(format, args...)}
}

// blockFieldErrorf is like fieldErrorf, for a field name that occurs in several blocks.
func blockFieldErrorf(block, label, field, format string, args ...any) error {
	return &fieldError{field: field, err: fmt.Errorf(format, args...), block: [2]string{block, label}}
}

// lineError is an error with a line number in the configuration file. The number is 0 if the error
// concerns a field that the file does not set.
type lineError struct {
	file string
	line int
	err  error
}

func (e *lineError) Error() string {
	if e.line == 0 {
		return fmt.Sprintf("configuration: %s: %v", e.file, e.err)
	}
	return fmt.Sprintf("configuration: %s:%d: %v", e.file, e.line, e.err)
}

func (e *lineError) Unwrap() error { return e.err }

// withLine adds the file and line to a fieldError, and hides the values of variables.
func (c *Config) withLine(err error) error {
	wrong, named := errors.AsType[*fieldError](err)
	if file, ok := errors.AsType[*certificate.FileError](err); ok {
		wrong, named = &fieldError{field: file.Field}, true
	}
	if c.file == "" || !named || errors.As(err, new(*lineError)) {
		return c.variables.hideIn(err)
	}
	line := 0
	if c.body != nil {
		line = lineIn(c.body, wrong.field, wrong.block, wrong.block[0] == "")
	}
	return c.variables.hideIn(&lineError{c.file, line, err})
}

// lineIn returns the first line that defines the named attribute or block, or 0 if there is none.
// It looks only within blocks that have the given {type, label} pair. If the last argument is true,
// the body itself counts as such a block.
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

// collectErrors merges syntax errors and validation errors into one list, sorted by line. A syntax
// error can cause spurious validation errors, so it hides any validation error that is on the same
// line or has no line number. A warning on the line of an error may be its cause, and becomes its hint.
func (c *Config) collectErrors(syntax []error, err error) error {
	all := slices.Clone(syntax)
	for _, one := range flattenErrors(err) {
		one = c.withLine(one)
		follows := slices.ContainsFunc(syntax, func(err error) bool { return lineOf(one) == 0 || lineOf(one) == lineOf(err) })
		if !follows && !hasText(all, one) {
			all = append(all, one)
		}
	}
	for i, one := range all {
		if at := slices.IndexFunc(c.warnings, func(w error) bool { return lineOf(one) != 0 && lineOf(w) == lineOf(one) }); at >= 0 {
			if why := errors.Unwrap(c.warnings[at]).Error(); !strings.HasSuffix(one.Error(), why) {
				all[i] = problem.WithHints(one, why)
			}
			c.warnings = slices.Delete(c.warnings, at, at+1)
		}
	}
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, byLine)
	return problem.List(all)
}

// hasText reports whether list has an error that reads like err, as repeated blocks cause.
func hasText(list []error, err error) bool {
	return slices.ContainsFunc(list, func(other error) bool { return other.Error() == err.Error() })
}

// byLine orders errors. Line 0 wraps around to the largest uint, so that errors without a line come last.
func byLine(a, b error) int { return cmp.Compare(uint(lineOf(a)-1), uint(lineOf(b)-1)) }

// lineOf returns the line of a lineError, or 0.
func lineOf(err error) int {
	if at := (*lineError)(nil); errors.As(err, &at) {
		return at.line
	}
	return 0
}

// flattenErrors recursively splits an error created by errors.Join.
func flattenErrors(err error) []error {
	if err == nil {
		return nil
	}
	many, ok := err.(interface{ Unwrap() []error })
	if _, is := err.(*fieldError); !ok || is {
		return []error{err}
	}
	var out []error
	for _, one := range many.Unwrap() {
		out = append(out, flattenErrors(one)...)
	}
	return out
}

// OpenError adds the field and its line to an error of kms.Open, if a setting caused it.
func (c *Config) OpenError(err error) error { return c.withLine(blameField(err)) }

// blameField names the field behind an error of the store, if there is one.
func blameField(err error) error {
	switch {
	case errors.Is(err, raftstore.ErrNodeID):
		return fieldErrorf("node_id", "%w", err)
	case errors.Is(err, raftstore.ErrPortMissing):
		return fieldErrorf("cluster_addr", "%w", err)
	}
	return err
}
