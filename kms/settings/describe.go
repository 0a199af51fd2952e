package settings

import (
	_ "embed"
	"reflect"
	"strings"
	"sync"
)

// descriptionsFile has one line for each type and field: a key, a tab, and the description.
//
//go:embed descriptions.txt
var descriptionsFile string

var descriptions = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(descriptionsFile) {
		key, text, _ := strings.Cut(strings.TrimSpace(line), "\t")
		all[key] = text
	}
	return all
})

// Description returns the field's description, or "" if it has no comment.
func (f Field) Description() string { return descriptions()[f.key] }

// Describe returns the description of a named type, or of a pointer to one. It returns "" if there is none.
func Describe(t reflect.Type) string { return descriptions()[typeKey(indirect(t))] }

// typeKey returns a key such as client/wire.Envelope, without type arguments.
func typeKey(t reflect.Type) string {
	name, _, _ := strings.Cut(t.Name(), "[")
	return strings.TrimPrefix(t.PkgPath(), "github.com/signet-kms/signet/") + "." + name
}
