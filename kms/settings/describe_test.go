package settings

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

var update = flag.Bool("update", false, "write descriptions.txt")

const directive = "//settings:describe"

// TestDescriptionsFile generates descriptions.txt, and checks the tags of the types that it covers.
func TestDescriptionsFile(t *testing.T) {
	t.Parallel()
	var lines []string
	add := func(key, name string, comments ...*ast.CommentGroup) {
		var sentences []string
		for _, c := range comments {
			if text := sentence(name, c.Text()); text != "" {
				sentences = append(sentences, text)
			}
		}
		if sentences != nil {
			lines = append(lines, key+"\t"+strings.Join(sentences, " ")+"\n")
		}
	}
	eachType(t, func(dir string, spec *ast.TypeSpec) {
		key := dir + "." + spec.Name.Name
		add(key, spec.Name.Name, spec.Doc, spec.Comment)
		for _, f := range fieldsOf(spec) {
			if err := new(Field).readTags(tagOf(f)); err != nil {
				t.Errorf("%s.%v: %v", key, f.Names, err)
			}
			for _, name := range f.Names {
				if name.IsExported() {
					add(key+"."+name.Name, name.Name, f.Doc, f.Comment)
				}
			}
		}
	})
	slices.Sort(lines)
	if want := strings.Join(lines, ""); *update {
		if err := os.WriteFile("descriptions.txt", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if want != descriptionsFile {
		t.Error("descriptions.txt is out of date; run scripts/generate")
	}
}

// eachType visits the types that the package comment lists.
func eachType(t *testing.T, visit func(dir string, spec *ast.TypeSpec)) {
	root := os.DirFS("../..")
	visitFile := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(root, name)
		dir := path.Dir(name)
		inAPI := strings.HasPrefix(name, "api/") && !strings.Contains(dir, "test")
		if err != nil || dir != "client/wire" && !inAPI && !strings.Contains(string(source), directive) {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, spec := range typesOf(file) {
			hasJSON := slices.ContainsFunc(fieldsOf(spec), func(f *ast.Field) bool { return tagOf(f).Get("json") != "" })
			marked := spec.Doc != nil && slices.ContainsFunc(spec.Doc.List, func(c *ast.Comment) bool { return c.Text == directive })
			if dir == "client/wire" && spec.Name.IsExported() || inAPI && hasJSON || marked {
				visit(dir, spec)
			}
		}
		return nil
	}
	for _, top := range []string{"api", "audit", "client", "cmd", "kms", "raftstore", "seal"} {
		if err := fs.WalkDir(root, top, visitFile); err != nil {
			t.Fatal(err)
		}
	}
}

func typesOf(file *ast.File) (specs []*ast.TypeSpec) {
	for _, decl := range file.Decls {
		if decl, ok := decl.(*ast.GenDecl); ok && decl.Tok == token.TYPE {
			for _, spec := range decl.Specs {
				spec := spec.(*ast.TypeSpec)
				if !decl.Lparen.IsValid() {
					spec.Doc = decl.Doc
				}
				specs = append(specs, spec)
			}
		}
	}
	return specs
}

func fieldsOf(spec *ast.TypeSpec) []*ast.Field {
	if s, ok := spec.Type.(*ast.StructType); ok {
		return s.Fields.List
	}
	return nil
}

func tagOf(f *ast.Field) reflect.StructTag {
	if f.Tag == nil {
		return ""
	}
	tag, _ := strconv.Unquote(f.Tag.Value)
	return reflect.StructTag(tag)
}

var (
	docLink   = regexp.MustCompile(`\[([A-Z][\w.]*)\]`)
	plainWord = regexp.MustCompile(`^[a-z][a-z'-]*([ ,;:]|\.?$)`)
	verb      = regexp.MustCompile(`^(is|are|[a-z]+[^su]s) `)
)

// sentence turns the comment of the field or type with that Go name into a description.
func sentence(name, comment string) string {
	paragraph, _, _ := strings.Cut(comment, "\n\n")
	text := docLink.ReplaceAllString(strings.Join(strings.Fields(paragraph), " "), "$1")
	if text == "" {
		return ""
	}
	// A name is dropped only before a verb, so that "Name of the key" stays.
	if rest, ok := strings.CutPrefix(text, name+" "); ok && verb.MatchString(rest) {
		text = strings.TrimPrefix(strings.TrimPrefix(rest, "is "), "are ")
	}
	if plainWord.MatchString(text) {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return strings.TrimSuffix(text, ".") + "."
}

func TestSentence(t *testing.T) {
	t.Parallel()
	for comment, want := range map[string]string{
		"":                                     "",
		"Name is the key's\nname.\n\nFor Go.":  "The key's name.",
		"Name identifies a [Key].":             "Identifies a Key.",
		"Name of the key":                      "Name of the key.",
		"requests per interval":                "Requests per interval.",
		"token_ttl under its older name":       "token_ttl under its older name.",
		"`batch` or `service`, as you choose.": "`batch` or `service`, as you choose.",
	} {
		if got := sentence("Name", comment); got != want {
			t.Errorf("%q became %q, want %q", comment, got, want)
		}
	}
}

func TestDescriptionsAreFound(t *testing.T) {
	t.Parallel()
	if Describe(reflect.TypeFor[*wire.Envelope[wire.Keys]]()) == "" {
		t.Error("a generic type has no description")
	}
	if f := For[wire.CertRoleRequest]()[0]; f.Description() == "" {
		t.Errorf("the embedded field %s has no description", f.Name)
	}
}
