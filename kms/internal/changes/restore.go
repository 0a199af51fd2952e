package changes

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/internal/gate"
)

// The kinds of object that have a history.
const (
	Policy        = "policy"
	Role          = "role"
	Auth          = "auth"
	AuthConfig    = "auth-config"
	Application   = "application"
	Client        = "client"
	Profile       = "profile"
	ForeignIssuer = "foreign-issuer"
	ApprovalRule  = "approval-rule"
)

const (
	fieldChanged = "changed" // the number of objects; "changed.KIND" is a JSON array of their names
	moreNames    = "*"       // ends an array that lacks some names
)

// NoteRestore records the names of the objects that a restore changed, by kind, up to maxBytes. Kinds with few names
// come first, so that thousands of roles can't push a policy out.
func NoteRestore(a *gate.Admission, changed map[string][]string) {
	kinds := slices.SortedFunc(maps.Keys(changed), func(x, y string) int {
		return cmp.Or(cmp.Compare(len(changed[x]), len(changed[y])), cmp.Compare(x, y))
	})

	room := maxBytes
	total := 0
	for _, kind := range kinds {
		var listed []string
		for _, name := range slices.Sorted(slices.Values(changed[kind])) {
			size := sizeInRecord(name, "")
			if size <= room && gate.Scrub(name) == name {
				room -= size
				listed = append(listed, name)
			}
		}

		if len(listed) < len(changed[kind]) {
			listed = append(listed, moreNames)
		}
		if len(listed) > 0 {
			a.Note(fieldChanged+"."+kind, encode(listed))
		}
		total += len(changed[kind])
	}
	a.Note(fieldChanged, strconv.Itoa(total))
}

// Restored reads the names of one kind from the fields that [NoteRestore] recorded. If all is false, the restore may
// have changed other objects of that kind too.
func Restored(fields map[string]string, kind string) (names []string, all bool) {
	if !NamesRestored(fields) {
		return nil, false
	}

	list := cmp.Or(fields[fieldChanged+"."+kind], "[]")
	if json.Unmarshal([]byte(list), &names) != nil || strings.Contains(list, "[redacted]") {
		return nil, false
	}
	if at := slices.Index(names, moreNames); at >= 0 {
		return slices.Delete(names, at, at+1), false
	}
	return names, true
}

// NamesRestored reports whether [NoteRestore] recorded fields. It didn't for an intent, for a restore whose outcome is
// unknown, or before release 0.8.0.
func NamesRestored(fields map[string]string) bool { return fields[fieldChanged] != "" }
