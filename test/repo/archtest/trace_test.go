package archtest

import (
	"go/ast"
	"go/types"
	"os"
	"strings"
	"testing"
)

// A search by trace ID would silently miss a request's record that was written without the request's trace.
func TestRecordsOfARequestHaveItsTrace(t *testing.T) {
	t.Parallel()
	for _, f := range load(t, os.DirFS("../../..")) {
		if strings.HasPrefix(f.path, "audit/") { // these packages only read such records
			continue
		}

		for node := range ast.Preorder(f.syntax) {
			literal, ok := node.(*ast.CompositeLit)
			if !ok || literal.Type == nil || types.ExprString(literal.Type) != "audit.Record" {
				continue
			}
			if setsField(literal, "RequestID") && !setsField(literal, "Trace") {
				t.Errorf("%s: an audit.Record with a RequestID needs the request's Trace too", f.path)
			}
		}
	}
}

func setsField(literal *ast.CompositeLit, name string) bool {
	for _, element := range literal.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok && types.ExprString(pair.Key) == name {
			return true
		}
	}
	return false
}
