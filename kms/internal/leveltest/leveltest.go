// Package leveltest checks strictly parsed formats against levels.txt, which gives each of their
// members a feature level. A node refuses a member that it does not know, so a new one would break a
// rolling upgrade unless it waits for the cluster's level. Only tests import this package.
package leveltest

import (
	"cmp"
	_ "embed"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/feature"
)

//go:embed levels.txt
var table string

// Levels returns the feature level of each member, by its path.
func Levels(t *testing.T) map[string]uint64 {
	levels := map[string]uint64{}
	for line := range strings.Lines(table) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		level, err := strconv.ParseUint(strings.Replace(words[0], "-", "0", 1), 10, 64)
		if err != nil || len(words) < 3 {
			t.Fatalf("levels.txt: want a level, a path and members: %s", line)
		}
		if level > feature.Newest {
			t.Fatalf("levels.txt: level %d has no row in kms/state/feature/levels.go: %s", level, line)
		}
		for _, name := range words[2:] {
			levels[words[1]+"."+name] = level
		}
	}
	return levels
}

// Check fails unless members, the paths that a format has today, are those that the table has below root.
func Check(t *testing.T, root string, members []string) {
	t.Helper()
	levels := Levels(t)
	for _, path := range members {
		if _, listed := levels[path]; !listed {
			dot := strings.LastIndexByte(path, '.')
			t.Errorf(`%s is new, and a node of the last release refuses it.
1. If the last level in kms/state/feature/levels.go has been released, add a row for a new level.
2. Omit the member when it is zero, and let nothing set it while the cluster is below that level.
3. Add this line to kms/internal/leveltest/levels.txt: LEVEL %s %s`, path, path[:dot], path[dot+1:])
		}
	}
	for path := range levels {
		if strings.HasPrefix(path, root+".") && !slices.Contains(members, path) {
			t.Errorf("%s is gone, but stored data may have it: members are never renamed or removed", path)
		}
	}
}

// CheckJSON is Check for the JSON of a T.
func CheckJSON[T any](t *testing.T, root string) {
	t.Helper()
	var members []string
	Walk(root, "json", reflect.ValueOf(new(T)).Elem(), func(path string) { members = append(members, path) })
	Check(t, root, members)
}

// Walk calls visit for each member of v that has no members itself. Paths consist of the names in the
// given struct tag, or of the field names where there is none. v must be settable and zero. During a
// call of visit, that member alone is set.
func Walk(path, tag string, v reflect.Value, visit func(path string)) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			visit(path)
			return
		}
		for field, value := range v.Fields() {
			switch name, _, _ := strings.Cut(field.Tag.Get(tag), ","); {
			case field.Anonymous && name == "":
				Walk(path, tag, value, visit)
			case field.IsExported() && name != "-":
				Walk(path+"."+cmp.Or(name, field.Name), tag, value, visit)
			}
		}
		return
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		Walk(path, tag, v.Elem(), visit)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		Walk(path, tag, v.Index(0), visit)
	case reflect.Array:
		Walk(path, tag, v.Index(0), visit)
	case reflect.Map:
		elem := reflect.New(v.Type().Elem()).Elem()
		v.Set(reflect.MakeMap(v.Type()))
		Walk(path, tag, elem, func(path string) {
			v.SetMapIndex(reflect.Zero(v.Type().Key()), elem)
			visit(path)
		})
	case reflect.Bool:
		v.SetBool(true)
		visit(path)
	default: // a number or a string
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
		visit(path)
	}
	v.SetZero()
}
