package api

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"net/http"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

// source holds the parsed declarations that the reference pages are generated from: handlers,
// request and response types, and error codes.
type source struct {
	funcs map[string]*ast.FuncDecl // functions of this package, and methods such as "approle.ReadRoleID"
	types map[string]*ast.TypeSpec // qualified name, such as "wire.Keys" → type declaration
	codes []code

	sentinels []sentinel // the sentinel errors of package errs
}

// code is an API error code. Its doc field is the constant's comment, and group is the comment of
// the enclosing const block.
type code struct{ constant, name, group, doc string }

// sentinel is a declaration such as Sealed = New(http.StatusServiceUnavailable, wire.Sealed, ...).
type sentinel struct{ name, status, code string }

func readSource(t *testing.T) *source {
	t.Helper()
	s := &source{funcs: map[string]*ast.FuncDecl{}, types: map[string]*ast.TypeSpec{}}
	for _, pattern := range []string{"*.go", "../client/wire/*.go", "../kms/*/*.go", "../kms/auth/*/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			f, err := parser.ParseFile(gotoken.NewFileSet(), name, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range f.Decls {
				s.declare(strings.TrimPrefix(f.Name.Name+".", "api."), d)
			}
		}
	}
	return s
}

func (s *source) declare(prefix string, d ast.Decl) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv == nil && prefix == "" || d.Recv != nil && (isRouteTable(d.Name.Name) || exprName(d.Recv.List[0].Type) == "Service") {
			s.funcs[prefix+d.Name.Name] = d
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				s.types[prefix+spec.Name.Name] = spec
			case *ast.ValueSpec:
				switch prefix {
				case "wire.":
					s.addCode(d, spec)
				case "errs.":
					s.addSentinel(spec)
				}
			}
		}
	}
}

func (s *source) addSentinel(v *ast.ValueSpec) {
	for i, value := range v.Values {
		if call, ok := value.(*ast.CallExpr); ok && exprName(call.Fun) == "New" {
			s.sentinels = append(s.sentinels, sentinel{v.Names[i].Name, statusNumber(exprName(call.Args[0])), exprName(call.Args[1])})
		}
	}
}

// statusNumber returns "404" for "http.StatusNotFound", and "" for an unknown constant.
func statusNumber(constant string) string {
	for n := 400; n < 600; n++ {
		if constant == "http.Status"+strings.ReplaceAll(http.StatusText(n), " ", "") {
			return strconv.Itoa(n)
		}
	}
	return ""
}

// documented parses c's doc comment, which has the form "Name (status): meaning". The status is
// optional.
func (c code) documented() (status, meaning string) {
	head, meaning, _ := strings.Cut(c.doc, ": ")
	_, status, _ = strings.Cut(strings.TrimSuffix(head, ")"), "(")
	return status, meaning
}

func (s *source) addCode(d *ast.GenDecl, v *ast.ValueSpec) {
	if typ, ok := v.Type.(*ast.Ident); !ok || typ.Name != "Code" || len(v.Values) != 1 {
		return
	}
	text, ok := v.Values[0].(*ast.BasicLit)
	if !ok {
		return
	}
	doc, group := v.Doc.Text(), d.Doc.Text()
	if doc == "" { // outside a const block, go/ast attaches the constant's comment to d instead of v
		doc, group = group, ""
	}
	s.codes = append(s.codes, code{"wire." + v.Names[0].Name, strings.Trim(text.Value, `"`), oneLine(group), oneLine(doc)})
}

// isRouteTable reports whether a function's name marks it as a part of the route table.
func isRouteTable(name string) bool { return name == "routes" || strings.HasSuffix(name, "Routes") }

// row describes the declaration of one route.
type row struct {
	handler string // name of the handler function, or "" if it has none
	alias   bool   // whether the route repeats an earlier one under another prefix
}

// rows returns one row for each route, in the order of the route table. A loop in the table repeats
// its rows under several path prefixes; aliases holds the prefixes of each loop.
func (s *source) rows() (rows []row, aliases [][]string) {
	var receiver string // the expression that the current table calls k
	var read func(body ast.Node, alias bool)
	read = func(body ast.Node, alias bool) {
		ast.Inspect(body, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				if exprName(n.Lhs[0]) == "k" {
					receiver = exprName(n.Rhs[0])
				}
			case *ast.CallExpr:
				if name := strings.TrimPrefix(exprName(n.Fun), "s."); isRouteTable(name) {
					read(s.funcs[name].Body, alias)
				}
			case *ast.RangeStmt:
				var prefixes []string
				for i, prefix := range n.X.(*ast.CompositeLit).Elts {
					prefixes = append(prefixes, strings.Trim(prefix.(*ast.BasicLit).Value, `"`))
					read(n.Body, i > 0)
				}
				aliases = append(aliases, prefixes)
				return false
			case *ast.CompositeLit:
				if n.Type == nil || exprName(n.Type) == "route" {
					rows = append(rows, row{handlerName(n.Elts[8], receiver), alias})
					return false
				}
			}
			return true
		})
	}
	for _, table := range []string{"routes", "issuerRoutes"} { // as in allRoutes
		read(s.funcs[table].Body, false)
	}
	return rows, aliases
}

// handlerName returns the key in source.funcs of the function that a route's last column names.
func handlerName(serve ast.Expr, receiver string) string {
	if call, ok := serve.(*ast.CallExpr); ok {
		serve = call.Args[0]
	}
	method, ok := strings.CutPrefix(exprName(serve), "k.")
	if !ok {
		return method
	}
	service, method, _ := strings.Cut(strings.TrimPrefix(receiver+"."+method, "s.kms."), ".")
	return strings.ToLower(service) + "." + method
}

// responses returns the names of a handler's response types. If the declared result type is `any`,
// the types are inferred from the handler's body.
func (s *source) responses(handler string) (out []string) {
	f := s.funcs[handler]
	if strings.HasSuffix(handler, ".Login") || handler == "jwtauth.Callback" { // see the adapter login
		return []string{"issued"}
	}
	if f == nil || f.Type.Results == nil || len(f.Type.Results.List) != 2 {
		return nil
	}
	if _, names := f.Type.Results.List[0].Type.(*ast.ArrayType); names { // a handler that returns a slice serves a list route, whose response is wire.Keys
		return []string{"wire.Keys"}
	}
	if name := exprName(f.Type.Results.List[0].Type); name != "any" {
		return []string{name}
	}
	ast.Inspect(f.Body, func(n ast.Node) bool {
		if ret, ok := n.(*ast.ReturnStmt); ok && len(ret.Results) == 1 { // one expression for two results is a call, so collect the called function's response types
			if call, ok := ret.Results[0].(*ast.CallExpr); ok {
				out = append(out, s.responses(exprName(call.Fun))...)
			}
		}
		if lit, ok := n.(*ast.CompositeLit); ok && strings.HasSuffix(exprName(lit.Type), "Data") {
			out = append(out, exprName(lit.Type))
		}
		return true
	})
	return out
}

// request returns the name of a handler's request type, or "" if it has none.
func (s *source) request(handler string) string {
	f := s.funcs[handler]
	if f == nil || len(f.Type.Params.List) < 2 {
		return ""
	}
	if name := exprName(f.Type.Params.List[len(f.Type.Params.List)-1].Type); strings.HasPrefix(name, "wire.") {
		return name
	}
	return ""
}

// member describes a JSON field.
type member struct{ name, typ, doc string }

// members returns a struct's JSON fields, including embedded ones.
func (s *source) members(typ string) (out []member) {
	spec := s.types[typ]
	if spec == nil {
		return nil
	}
	body, ok := spec.Type.(*ast.StructType)
	if !ok {
		return nil
	}
	prefix, _, wire := strings.Cut(typ, ".")
	within := func(name string) string {
		if wire && s.types[prefix+"."+name] != nil {
			return prefix + "." + name
		}
		return name
	}
	for _, f := range body.Fields.List {
		if len(f.Names) == 0 {
			out = append(out, s.members(within(exprName(f.Type)))...)
			continue
		}
		if f.Tag == nil || !f.Names[0].IsExported() {
			continue
		}
		name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
		if name != "" && name != "-" {
			out = append(out, member{name, s.words(f.Type, within), oneLine(f.Doc.Text() + " " + f.Comment.Text())})
		}
	}
	return out
}

// kinds maps Go type names to their descriptions in the reference.
var kinds = map[string]string{
	"string": "text", "String": "text", "Secret": "text, secret", "Bytes": "base64", "Code": "an error code",
	"int": "number", "int64": "number", "uint64": "number", "uint32": "number", "float64": "number", "Int": "number", "Float": "number",
	"bool": "true or false", "Bool": "true or false", "Duration": "duration: seconds, or text such as 720h", "Time": "time (RFC 3339)",
	"Audience": "text, or a list of texts", "StringList": "list of strings, or a comma-separated string", "Map": "object with string values", "Value": "JSON", "any": "JSON",
	"PublicKeys": "list of keys in PEM, JWKs or JWK Sets", "Leeway": "duration, which may be negative", "BoundClaims": "object, or its JSON as a string",
}

func (s *source) words(t ast.Expr, within func(string) string) string {
	switch t := t.(type) {
	case *ast.StarExpr:
		return s.words(t.X, within)
	case *ast.ArrayType:
		return "list of " + s.words(t.Elt, within)
	case *ast.MapType:
		return "object: " + s.words(t.Key, within) + " → " + s.words(t.Value, within)
	case *ast.IndexExpr:
		return "list of " + s.words(t.Index, within)
	}
	name := exprName(t)
	if word := kinds[name[strings.LastIndexByte(name, '.')+1:]]; word != "" {
		return word
	}
	if members := s.members(within(name)); len(members) > 0 {
		names := make([]string, len(members))
		for i, m := range members {
			names[i] = "`" + m.name + "`"
		}
		return "object with " + strings.Join(names, ", ")
	}
	return "object"
}

// exprName returns a type's name without pointers or type arguments. The wrapper type bare[T] is an
// exception: the result is the name of T.
func exprName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.StarExpr:
		return exprName(e.X)
	case *ast.SelectorExpr:
		return exprName(e.X) + "." + e.Sel.Name
	case *ast.IndexExpr:
		if name := exprName(e.X); name != "bare" {
			return name
		}
		return exprName(e.Index)
	}
	return ""
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
