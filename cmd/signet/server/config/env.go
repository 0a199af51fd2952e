//go:build linux || darwin

package config

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/signet-kms/signet/client/savedtext"
)

// variables maps the name of each environment variable that the configuration uses to its value.
type variables map[string]string

// expandVariables replaces ${NAME} in the strings of body. A field with a variable that is unset or
// empty becomes an error, which the decoder reports.
func expandVariables(body *hclsyntax.Body) variables {
	used := variables{}
	for _, a := range attributesOf(body) {
		if _, problems := a.Expr.Value(nil); !problems.HasErrors() {
			continue
		}
		names, at := interpolated(a.Expr), a.NameRange
		if len(names) == 0 || len(names) != len(a.Expr.Variables()) {
			continue // such as node_id = n1, which lacks its quotes
		}
		values := map[string]cty.Value{}
		var problems hcl.Diagnostics
		for _, name := range names {
			used[name] = savedtext.Getenv(name)
			values[name] = cty.StringVal(used[name])
			if used[name] == "" {
				problems = append(problems, &hcl.Diagnostic{Severity: hcl.DiagError, Subject: &at, Summary: a.Name + ": no value",
					Detail: "the environment variable " + name + " is not set, or is empty"})
			}
		}
		value, more := a.Expr.Value(&hcl.EvalContext{Variables: values})
		if problems.HasErrors() {
			a.Expr = &hclsyntax.ExprSyntaxError{Placeholder: cty.DynamicVal, ParseDiags: problems, SrcRange: at}
		} else if !more.HasErrors() {
			a.Expr = &hclsyntax.LiteralValueExpr{Val: value, SrcRange: a.Expr.Range()}
		}
	}
	return used
}

// interpolated returns the NAME of each ${NAME} in expr.
func interpolated(expr hclsyntax.Expression) (names []string) {
	_ = hclsyntax.VisitAll(expr, func(node hclsyntax.Node) hcl.Diagnostics {
		var parts []hclsyntax.Expression
		switch template := node.(type) {
		case *hclsyntax.TemplateExpr:
			parts = template.Parts
		case *hclsyntax.TemplateWrapExpr:
			parts = append(parts, template.Wrapped)
		}
		for _, part := range parts {
			if variable, ok := part.(*hclsyntax.ScopeTraversalExpr); ok && len(variable.Traversal) == 1 {
				names = append(names, variable.Traversal.RootName())
			}
		}
		return nil
	})
	return names
}

// holds reports whether text is the value of a variable.
func (v variables) holds(text string) bool {
	return slices.Contains(slices.Collect(maps.Values(v)), text)
}

// shortestSecret is the length from which a value is hidden. Shorter ones, such as ports and
// booleans, also occur in a message by chance.
const shortestSecret = 6

// hideIn makes an error of the configuration show ${NAME} in place of a variable's value, which may
// be a secret that was put into the wrong field.
func (v variables) hideIn(err error) error {
	at, ok := errors.AsType[*lineError](err)
	if !ok {
		return err
	}
	var pairs []string
	for _, name := range slices.SortedFunc(maps.Keys(v), func(a, b string) int { return cmp.Or(len(v[b])-len(v[a]), cmp.Compare(a, b)) }) {
		if quoted := strconv.Quote(v[name]); len(v[name]) >= shortestSecret {
			pairs = append(pairs, v[name], "${"+name+"}", quoted[1:len(quoted)-1], "${"+name+"}")
		}
	}
	if text := strings.NewReplacer(pairs...).Replace(at.err.Error()); text != at.err.Error() {
		at.err = &rewordedError{text, at.err}
	}
	return err
}

type rewordedError struct {
	text  string
	cause error
}

func (e *rewordedError) Error() string { return e.text }
func (e *rewordedError) Unwrap() error { return e.cause }
