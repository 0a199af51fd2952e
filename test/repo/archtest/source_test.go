package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"
)

const module = "github.com/signet-kms/signet/"

// file summarizes one Go file. Paths within the module are relative to its root.
type file struct {
	path, pkg string
	imports   []string // imported packages that belong to this module
	uses      []string // "import/path.Name" for each imported identifier, "go" for a go statement
	syntax    *ast.File
}

// load parses the module's Go files, skipping test files and nested modules.
func load(t *testing.T, root fs.FS) (files []file) {
	t.Helper()
	for _, name := range goFiles(t, root) {
		if !strings.HasSuffix(name, "_test.go") {
			files = append(files, parse(t, root, name, parser.SkipObjectResolution))
		}
	}
	return files
}

// goFiles lists the module's Go files, including tests, but skipping nested modules.
func goFiles(t *testing.T, root fs.FS) (names []string) {
	t.Helper()
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			if _, err := fs.Stat(root, name+"/go.mod"); err == nil || entry.Name() == "testdata" || entry.Name()[0] == '.' {
				return fs.SkipDir
			}
		}
		if strings.HasSuffix(name, ".go") {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func parse(t *testing.T, root fs.FS, name string, mode parser.Mode) file {
	t.Helper()
	source, err := fs.ReadFile(root, name)
	if err != nil {
		t.Fatal(err)
	}
	syntax, err := parser.ParseFile(token.NewFileSet(), name, source, mode)
	if err != nil {
		t.Fatal(err)
	}
	return summarize(name, syntax)
}

// packageName finds a package's name in its import path, such as "hclog" in ".../go-hclog/v2".
var packageName = regexp.MustCompile(`(\w+?)(/v\d+)?$`)

func summarize(name string, syntax *ast.File) file {
	f := file{path: name, pkg: path.Dir(name), syntax: syntax}
	imported := map[string]string{} // name in this file → import path
	for _, spec := range syntax.Imports {
		target, own := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
		if own {
			f.imports = append(f.imports, target)
		}
		if spec.Name != nil {
			imported[spec.Name.Name] = target
		} else {
			imported[packageName.FindStringSubmatch(target)[1]] = target
		}
		f.uses = append(f.uses, target+".")
	}
	for node := range ast.Preorder(syntax) {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			if x, ok := node.X.(*ast.Ident); ok && imported[x.Name] != "" {
				f.uses = append(f.uses, imported[x.Name]+"."+node.Sel.Name)
			}
		case *ast.GoStmt:
			f.uses = append(f.uses, "go")
		}
	}
	return f
}
