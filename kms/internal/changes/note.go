package changes

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
)

// maxBytes is the room for settings in a record. It leaves 12 KiB for the record's other fields.
const maxBytes = 20 << 10

// Object describes one version of a policy, a role, or another object that grants access.
type Object struct {
	Declared []settings.Field // the fields of the request that writes the object
	Data     any              // what a read returns, with the same JSON names

	// More has the values that Data lacks. Unlike those of Data, they are recorded even if they aren't declared. For a
	// secret, pass the result of [Secret].
	More map[string]any

	// ID identifies the object among those of its kind, and is needed if it has HMACs. These differ between objects,
	// so only someone who can write this object can test a guess.
	ID string
}

// Note records the change from before to after. Either is nil if the object doesn't exist. Call it once the request
// is validated.
func Note[T any](a *gate.Admission, before, after *T, describe func(*T) Object) {
	flatten := func(version *T) *flattened {
		if version == nil {
			return &flattened{}
		}
		return flattenObject(describe(version), a.HashSetting)
	}
	old, now := flatten(before), flatten(after)
	current, previous, omitted := fit(old.values, now.values)

	if after != nil {
		a.Note(wire.AuditSettings, encode(current))
	}
	if before != nil {
		a.Note(wire.AuditPrevious, encode(previous))
	}
	if before == nil && after == nil {
		a.Note(wire.AuditUnchanged, "true")
	}
	if omitted += max(old.lost, now.lost); omitted > 0 {
		a.Note(wire.AuditIncomplete, strconv.Itoa(omitted))
	}
}

// fit selects the new values, and the old values that differ, up to maxBytes. Changed settings come first, and then
// short ones, so that one huge value can't push the others out.
func fit(before, after map[string]string) (current, previous map[string]string, omitted int) {
	sizes := map[string]int{}
	for _, values := range []map[string]string{before, after} {
		for name := range values {
			sizes[name] = sizeInRecord(name, after[name])
			if before != nil && before[name] != after[name] {
				sizes[name] += sizeInRecord(name, before[name])
			}
		}
	}
	rank := func(name string) int {
		if before[name] != after[name] {
			return 0
		}
		return 1
	}
	names := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(sizes[a], sizes[b]), cmp.Compare(a, b))
	})

	current = map[string]string{}
	previous = map[string]string{}
	room := maxBytes
	for _, name := range names {
		if sizes[name] > room {
			omitted++
			continue
		}

		room -= sizes[name]
		if after[name] != "" {
			current[name] = after[name]
		}
		if before[name] != after[name] {
			previous[name] = before[name]
		}
	}
	return current, previous, omitted
}

// sizeInRecord estimates the room for one setting, which is JSON inside a JSON string.
func sizeInRecord(name, value string) int {
	return len(strconv.QuoteToASCII(encode(name) + encode(value)))
}
