package archtest

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
)

// redactingTypes lists the types that have their own redacting methods. Each has a test that calls
// secrettest.CheckHidden. Every other secret type must get its methods by embedding one of these.
var redactingTypes = []string{
	"client/redact.Secret",
	"client/wire.Bytes",
	"client/wire.KeyBackup",
	"client/wire.Secret",
	"kms/state/stored.Secret",
}

// outputMethods lists the methods through which a formatter, logger, or encoder asks a value for its content.
var outputMethods = []string{
	"AppendBinary", "AppendText", "Error", "Format", "GoString", "LogValue",
	"MarshalBinary", "MarshalJSON", "MarshalJSONTo", "MarshalText", "String",
}

// checkSecrets reports secret types whose output isn't covered by the tests of redactingTypes.
func checkSecrets(files []file, report reporter) {
	secret := secretTypes(files)

	for _, f := range files {
		for _, declaration := range f.syntax.Decls {
			method, ok := declaration.(*ast.FuncDecl)
			if !ok || method.Recv == nil {
				continue
			}

			name := method.Name.Name
			receiver := typeName(f, method.Recv.List[0].Type)
			tested := slices.Contains(redactingTypes, path.Join(path.Dir(f.pkg), receiver))
			switch {
			case tested:
			case secret[receiver] && slices.Contains(outputMethods, name):
				report("%s: %s.%s bypasses the redaction of the type that it embeds", f.path, receiver, name)
			case name == "LogValue":
				report("%s: %s redacts itself: embed redact.Secret instead", f.path, receiver)
			}
		}
	}
}

// secretTypes returns the set of redactingTypes and of the structs that embed one, directly or indirectly.
func secretTypes(files []file) map[string]bool {
	embedders := map[string][]string{} // type → the structs that embed it
	for _, f := range files {
		for node := range ast.Preorder(f.syntax) {
			spec, ok := node.(*ast.TypeSpec)
			if !ok {
				continue
			}
			structure, ok := spec.Type.(*ast.StructType)
			if !ok {
				continue
			}

			for _, field := range structure.Fields.List {
				if len(field.Names) == 0 {
					embedded := typeName(f, field.Type)
					embedders[embedded] = append(embedders[embedded], typeName(f, spec.Name))
				}
			}
		}
	}

	secret := map[string]bool{}
	var mark func(name string)
	mark = func(name string) {
		if secret[name] {
			return
		}
		secret[name] = true
		for _, embedder := range embedders[name] {
			mark(embedder)
		}
	}
	for _, name := range redactingTypes {
		mark(path.Base(name))
	}
	return secret
}

// typeName returns a type of f as "package.Name", without a pointer or type parameters.
func typeName(f file, typ ast.Expr) string {
	name := strings.TrimPrefix(types.ExprString(typ), "*")
	name, _, _ = strings.Cut(name, "[")
	if strings.Contains(name, ".") {
		return name
	}
	return path.Base(f.pkg) + "." + name
}
