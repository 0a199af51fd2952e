package apitest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest/daemon"
)

// Route is one row of package api's route table.
type Route struct {
	Methods []string
	Pattern string // path below /v1/ unless it starts with a slash, with placeholders such as {mount} and {name}
	Auth    string // name of the route's authentication constant, such as "public" or "token"
	Action  string
	Timeout string // name of the route's timeout constant, such as "quick" or "commit"
}

// Routes parses the route table from the source of package api, so that tests cover new routes
// automatically.
func Routes(t *testing.T) []Route {
	t.Helper()
	p := tableParser{t: t, texts: map[string]string{}, tables: map[string]*ast.BlockStmt{}}
	root, err := daemon.ModuleRoot()
	NoError(t, err)
	names, err := filepath.Glob(filepath.Join(root, "api", "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && (f.Name.Name == "routes" || strings.HasSuffix(f.Name.Name, "Routes")) {
				p.tables[f.Name.Name] = f.Body
			}
		}
	}
	p.read("routes")
	p.read("issuerRoutes")
	return p.routes
}

type tableParser struct {
	t      *testing.T
	texts  map[string]string         // name of a constant or loop variable → value
	tables map[string]*ast.BlockStmt // name of a function that returns routes → its body
	routes []Route
}

func (p *tableParser) read(table string) {
	before := len(p.routes)
	if ast.Inspect(p.tables[table], p.visit); len(p.routes) == before {
		p.t.Fatalf("%s has no routes: the form of the table has changed", table)
	}
}

func (p *tableParser) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		if name := strings.TrimPrefix(types.ExprString(n.Fun), "s."); p.tables[name] != nil {
			p.read(name)
		}
	case *ast.ValueSpec:
		for i, value := range n.Values {
			if lit, ok := value.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				p.texts[n.Names[i].Name] = textOf(p.t, lit, nil)
			}
		}
	case *ast.RangeStmt: // the same rows under several path prefixes
		if prefixes, ok := n.X.(*ast.CompositeLit); ok {
			for _, prefix := range prefixes.Elts {
				p.texts[types.ExprString(n.Value)] = textOf(p.t, prefix, p.texts)
				ast.Inspect(n.Body, p.visit)
			}
			return false
		}
	case *ast.CompositeLit:
		switch {
		case n.Type == nil:
		case types.ExprString(n.Type) == "route":
			p.add(n.Elts)
		case types.ExprString(n.Type) == "[]*route":
			for _, row := range n.Elts {
				p.add(row.(*ast.CompositeLit).Elts)
			}
		}
	}
	return true
}

var pathVariable = regexp.MustCompile(`\{(\w+)(:[^/]*)?\}`)

func (p *tableParser) add(columns []ast.Expr) {
	if len(columns) < 8 {
		p.t.Fatalf("a row of the table has %d columns", len(columns))
	}
	text := func(i int) string { return textOf(p.t, columns[i], p.texts) }
	p.routes = append(p.routes, Route{
		Methods: strings.Fields(text(0)), Pattern: pathVariable.ReplaceAllString(text(1), "{$1}"),
		Auth: types.ExprString(columns[4]), Action: text(6), Timeout: types.ExprString(columns[3]),
	})
}

// TokenRequired returns the headers that make a route judge a loopback client by its token.
func (r Route) TokenRequired() []string {
	if r.Auth == "shares" {
		return []string{"Via", "1.1 proxy"}
	}
	return nil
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

// Fill returns the route's path with its placeholders filled in. The arguments alternate between
// placeholder and value, and override the default values.
func (r Route) Fill(names ...string) string {
	return strings.NewReplacer(append(names, "{mount}", "transit", "{hash}", "sha2-256", "{policy}", "default", "{prefix}", "auth/gone", "{role}", "ci", "{version}", "1", "{source}", "platform", "{bytes}", "16", "{issuer}", "acme", "{profile}", "access", "{client}", "shop", "{tree}", "none", "{level}", "0", "{index}", "000.p/1")...).Replace(r.Pattern)
}
