package openapi_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// source has the declarations that docs/errors.md is generated from. Reflection can't find constants or their comments.
type source struct {
	codes     []code
	sentinels []sentinel // the sentinel errors of package errs
}

// code is an API error code. Its doc field is the constant's comment, and group is the comment of
// the enclosing const block.
type code struct{ constant, name, group, doc string }

// sentinel is a declaration such as Sealed = New(http.StatusServiceUnavailable, wire.Sealed, ...).
type sentinel struct{ name, status, code string }

func readSource(t *testing.T) *source {
	t.Helper()
	s := &source{}
	codeFiles, _ := filepath.Glob(root + "client/wire/*.go")
	errorFiles, _ := filepath.Glob(root + "kms/errs/*.go")
	for _, name := range append(codeFiles, errorFiles...) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range f.Decls {
			if d, ok := d.(*ast.GenDecl); ok {
				s.declare(f.Name.Name, d)
			}
		}
	}
	return s
}

func (s *source) declare(pkg string, d *ast.GenDecl) {
	for _, spec := range d.Specs {
		if v, ok := spec.(*ast.ValueSpec); ok && pkg == "wire" {
			s.addCode(d, v)
		} else if ok {
			s.addSentinel(v)
		}
	}
}

func (s *source) addSentinel(v *ast.ValueSpec) {
	for i, value := range v.Values {
		if call, ok := value.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "New" {
			s.sentinels = append(s.sentinels, sentinel{v.Names[i].Name, statusNumber(types.ExprString(call.Args[0])), types.ExprString(call.Args[1])})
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

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

const errorsHead = `# Error codes

This page is generated from the server's source by ` + "`scripts/generate`" + `.

Every response with status 400 and above has ` + "`errors`" + ` (human-readable messages, which may change), ` + "`code`" + ` (a stable value for clients to check), and ` + "`request_id`" + `, which also appears in the audit record.
If one field of the request caused the error, ` + "`field`" + ` has its name.
A JWT that does not verify is not an error: the [JWT reference](jwt/jwt-reference.md#verification-failure-reasons) lists those reasons.
`

// codeLink matches Go doc links, which are removed from the generated page.
var codeLink = regexp.MustCompile(`; see \[[^\]]*\]`)

// groupHead starts the section for a group of codes. The first sentence of the group's comment is the heading.
func groupHead(comment string) string {
	title, introduction, _ := strings.Cut(codeLink.ReplaceAllString(comment, ""), ".")

	head := "\n## " + title + "\n\n"
	if introduction != "" {
		head += strings.TrimSpace(introduction) + "\n\n"
	}
	return head + "| Code | HTTP status | Meaning |\n|---|---|---|\n"
}

func TestReferenceOfErrors(t *testing.T) {
	t.Parallel()
	src := readSource(t)
	var out strings.Builder
	out.WriteString(errorsHead)
	group := "-"
	for _, c := range src.codes {
		if c.group != group && c.group != "" {
			group = c.group
			out.WriteString(groupHead(group))
		}
		status, doc := c.documented()
		if status == "" {
			i := slices.IndexFunc(src.sentinels, func(e sentinel) bool { return e.code == c.constant })
			if i < 0 {
				t.Fatalf("%s has no status, neither in its comment nor in package errs", c.constant)
			}
			status = src.sentinels[i].status
		}
		doc = strings.ToUpper(doc[:1]) + doc[1:]
		fmt.Fprintf(&out, "| `%s` | %s | %s |\n", c.name, status, strings.ReplaceAll(doc, "|", "\\|"))
	}
	generated(t, "docs/errors.md", out.String())
}

// Every sentinel error of package errs must have a published error code, and its HTTP status must
// be the one documented for that code.
func TestSentinelsMatchTheirCodes(t *testing.T) {
	t.Parallel()
	src := readSource(t)
	if len(src.sentinels) < 50 {
		t.Fatalf("found only %d sentinels: has the form of their declarations changed?", len(src.sentinels))
	}
	for _, e := range src.sentinels {
		i := slices.IndexFunc(src.codes, func(c code) bool { return c.constant == e.code })
		if i < 0 || !slices.Contains(wire.Codes(), wire.Code(src.codes[i].name)) {
			t.Errorf("errs.%s: %s is not in wire.Codes()", e.name, e.code)
			continue
		}
		if status, _ := src.codes[i].documented(); e.status == "" || status != "" && !strings.Contains(status, e.status) {
			t.Errorf("errs.%s has status %q, but %s documents %q", e.name, e.status, e.code, status)
		}
	}
}
