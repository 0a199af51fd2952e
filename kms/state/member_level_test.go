package state

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/signet-kms/signet/kms/internal/leveltest"
	"github.com/signet-kms/signet/kms/state/grant"
)

// A leader asks LevelOf before it proposes, so LevelOf must know the level of every member of a command.
func TestMembersOfCommandsHaveALevel(t *testing.T) {
	t.Parallel()
	levels := leveltest.Levels(t)
	var members []string
	leveltest.Walk("command", "codec", reflect.ValueOf(new(envelope)).Elem(), func(path string) { members = append(members, path) })
	for k, c := range everyCommand {
		leveltest.Walk(fmt.Sprint("command.", uint16(k)), "codec", reflect.ValueOf(c).Elem(), func(path string) {
			members = append(members, path)
			if got := LevelOf(c); got < levels[path] {
				t.Errorf("%T with %s needs level %d, but LevelOf gives %d", c, path, levels[path], got)
			}
		})
	}
	leveltest.Check(t, "command", members)
}

// Most records are checked as parts of the commands that carry them. The others have no name in a
// snapshot, so they go by the name of their type.
func TestMembersOfSnapshotsHaveALevel(t *testing.T) {
	t.Parallel()
	var members []string
	add := func(path string, typ reflect.Type) {
		leveltest.Walk(path, "codec", reflect.New(typ).Elem(), func(path string) { members = append(members, path) })
	}
	add("snapshot.header", reflect.TypeFor[header]())
	add("snapshot.Grant", reflect.TypeFor[grant.Grant]())
	seen := map[reflect.Type]bool{}
	findRecords(reflect.TypeFor[header](), seen)
	for _, c := range everyCommand {
		findRecords(reflect.TypeOf(c), seen)
	}
	for _, record := range findRecords(reflect.TypeFor[State](), seen) {
		add("snapshot."+record.Name(), record)
	}
	leveltest.Check(t, "snapshot", members)
}

func everyCommand(yield func(Kind, Command) bool) {
	for k := range Kind(len(kinds)) {
		if c, known := newCommand(k); known && !yield(k, c) {
			return
		}
	}
}

// findRecords returns the outermost structs with codec tags in typ, except those that were seen before.
func findRecords(typ reflect.Type, seen map[reflect.Type]bool) (records []reflect.Type) {
	if seen[typ] {
		return nil
	}
	seen[typ] = true
	switch typ.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return findRecords(typ.Elem(), seen)
	case reflect.Struct:
		tagged := false
		for field := range typ.Fields() {
			tagged = tagged || field.Tag.Get("codec") != ""
			records = append(records, findRecords(field.Type, seen)...)
		}
		if tagged {
			return []reflect.Type{typ}
		}
	}
	return records
}
