package apitest_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// tableRoute is one row of package api's route table.
type tableRoute struct {
	methods []string
	pattern string // path below /v1/, with placeholders such as {mount} and {name}
	auth    string // name of the route's authentication constant, such as "public" or "token"
	action  string
	timeout string // name of the route's timeout constant, such as "quick" or "commit"
}

// routeTable parses the route table from the source of package api, so that tests cover new routes
// automatically.
func routeTable(t *testing.T) []tableRoute {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "../routes.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{} // constant name → value
	var rows []*ast.CompositeLit
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ValueSpec:
			for i, name := range n.Names {
				if i < len(n.Values) {
					if lit, ok := n.Values[i].(*ast.BasicLit); ok && lit.Kind == token.STRING {
						texts[name.Name], _ = strconv.Unquote(lit.Value)
					}
				}
			}
		case *ast.CompositeLit:
			if list, ok := n.Type.(*ast.ArrayType); ok && isRoute(list.Elt) {
				for _, e := range n.Elts {
					rows = append(rows, e.(*ast.CompositeLit))
				}
			}
		}
		return true
	})
	var out []tableRoute
	variable := regexp.MustCompile(`\{(\w+)(:[^/]*)?\}`)
	for _, row := range rows {
		if len(row.Elts) < 8 {
			t.Fatalf("a row of the table has %d columns", len(row.Elts))
		}
		pattern := textOf(t, row.Elts[1], texts)
		out = append(out, tableRoute{
			methods: strings.Fields(textOf(t, row.Elts[0], texts)), pattern: variable.ReplaceAllString(pattern, "{$1}"),
			auth: row.Elts[4].(*ast.Ident).Name, action: textOf(t, row.Elts[6], texts), timeout: row.Elts[3].(*ast.Ident).Name,
		})
	}
	if len(out) < 40 {
		t.Fatalf("the table has %d rows: its form has changed", len(out))
	}
	return out
}

func isRoute(e ast.Expr) bool {
	star, ok := e.(*ast.StarExpr)
	if !ok {
		return false
	}
	name, ok := star.X.(*ast.Ident)
	return ok && name.Name == "route"
}

func textOf(t *testing.T, e ast.Expr, texts map[string]string) string {
	t.Helper()
	switch e := e.(type) {
	case *ast.BasicLit:
		s, err := strconv.Unquote(e.Value)
		if err != nil {
			t.Fatal(err)
		}
		return s
	case *ast.Ident:
		if s, ok := texts[e.Name]; ok {
			return s
		}
	case *ast.BinaryExpr:
		return textOf(t, e.X, texts) + textOf(t, e.Y, texts)
	}
	t.Fatalf("the table has an expression that this test cannot read: %#v", e)
	return ""
}

// fill returns the route's path with its placeholders filled in. The arguments alternate between
// placeholder and value, and override the default values.
func (r tableRoute) fill(names ...string) string {
	return strings.NewReplacer(append(names, "{mount}", "transit", "{hash}", "sha2-256", "{policy}", "default", "{role}", "ci", "{version}", "1", "{source}", "platform", "{bytes}", "16", "{issuer}", "acme", "{profile}", "access")...).Replace(r.pattern)
}
