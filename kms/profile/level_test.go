package profile

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/feature"
)

const recipe = `see "To add a profile field" in kms/profile/DESIGN.md`

// Builds up to this feature level know only the members of level 0.
const lastLevelWithoutNewMembers = 7

// jsonMembers returns the members of a struct's JSON, named as in Levels, and whether each has omitzero.
func jsonMembers(t *testing.T, typ reflect.Type, prefix string) map[string]bool {
	t.Helper()
	members := map[string]bool{}
	for f := range typ.Fields() {
		tag := strings.Split(f.Tag.Get("json"), ",")
		if tag[0] == "" {
			t.Fatalf("%s.%s needs a json tag with a name", typ, f.Name)
		}
		name := prefix + tag[0]
		members[name] = slices.Contains(tag[1:], "omitzero")
		inner, listed := f.Type, false
		for slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map}, inner.Kind()) {
			inner, listed = inner.Elem(), listed || inner.Kind() != reflect.Pointer
		}
		switch {
		case inner.Kind() != reflect.Struct, inner.Implements(reflect.TypeFor[json.MarshalerTo]()), inner.Implements(reflect.TypeFor[json.Marshaler]()):
		case listed:
			t.Fatalf("%s is a list or map of objects: teach Levels.Of and this test to look inside it", name)
		default:
			maps.Copy(members, jsonMembers(t, inner, name+"."))
		}
	}
	return members
}

// golden returns stored definitions, as the first build of a feature level wrote them. Those of level 0
// are from 0.4.0. A file never changes once a build of its level is released.
func golden(t *testing.T, level uint64) [][]byte {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("testdata/level%d.jsonl", level))
	if err != nil {
		t.Fatalf("%v: %s", err, recipe)
	}
	return bytes.Split(bytes.TrimSpace(text), []byte("\n"))
}

// A node answers 500 for a profile with a member that it does not know, so every member has a feature
// level, and a new one is stored only where it is used.
func TestEveryMemberHasAFeatureLevel(t *testing.T) {
	t.Parallel()
	members, levels := jsonMembers(t, reflect.TypeFor[Profile](), ""), MemberLevels()
	for name, omitted := range members {
		level := levels[name]
		if !slices.ContainsFunc(golden(t, level), func(d []byte) bool { return only(levels, name).Of(d) == 1 }) {
			t.Errorf("no definition in testdata/level%d.jsonl has %s: a new member needs a level tag that no release has, and that level's file; %s", level, name, recipe)
		}
		if level != 0 && level <= lastLevelWithoutNewMembers {
			t.Errorf("nodes of level %d do not know %s: give it a level above %d; %s", level, name, lastLevelWithoutNewMembers, recipe)
		}
		if level != 0 && !omitted {
			t.Errorf("%s would be stored in profiles that do not use it: add omitzero to its json tag", name)
		}
	}
}

// only returns a table in which the named member has level 1, and all others level 0.
func only(all Levels, name string) Levels {
	l := Levels{}
	for other := range all {
		l[other] = 0
	}
	l[name] = 1
	return l
}

func TestGoldenDefinitions(t *testing.T) {
	t.Parallel()
	unused := slices.Concat(EncryptionAlgs(), EncryptionEncs())
	for _, level := range slices.Compact(append(slices.Sorted(maps.Values(MemberLevels())), feature.OmittedSubAndAud)) {
		for _, definition := range golden(t, level) {
			p := parsedProfile(t, string(definition))
			if e := rules(t, p).Encryption(); e != nil {
				unused = slices.DeleteFunc(unused, func(alg string) bool { return alg == e.Alg || alg == e.Enc })
			}
			if again, err := p.Canonical(); err != nil || !bytes.Equal(again, definition) {
				t.Errorf("a definition of level %d is stored differently now (%v); a new member needs omitzero\nwas %s\nis  %s", level, err, definition, again)
			}
			if got := MemberLevels().Of(definition); got != level {
				t.Errorf("a definition of level %d needs level %d now: %s", level, got, definition)
			}
		}
	}
	if len(unused) != 0 {
		t.Errorf("no golden definition encrypts with %q: a new value needs a feature level too; %s", unused, recipe)
	}
}

func TestADefinitionNeedsTheLevelOfItsNewestMember(t *testing.T) {
	t.Parallel()
	levels := MemberLevels()
	levels["claims.allowed"], levels["encrypt.transit_key"] = 8, 9
	for text, want := range map[string]uint64{
		`{}`:                        0,
		`{"omit":["jti"]}`:          10,
		`{"omit":["jti","sub"]}`:    11,
		`{"omit":["aud"]}`:          11,
		`{"claims":{"allowed":[]}}`: 8,
		`{"claims":{"allowed":["a"]},"encrypt":{"transit_key":"box"}}`:                    9,
		`{"encrypt":{"recipient":{"transit_key":"box"}}}`:                                 0,
		`{"claims":{"forced":{"allowed":1e400,"claims":{"allowed":[]}}},"subject":"\"{"}`: 0,
	} {
		definition, err := parsedProfile(t, text).Canonical()
		if got := levels.Of(definition); err != nil || got != want {
			t.Errorf("%s needs level %d, want %d (%v)", text, got, want, err)
		}
	}
}

// The API converts between wire.Profile and Profile through JSON, which drops what one of them lacks.
// They stay two types, because the first takes Vault's weak types and leaves out defaults.
func TestWireProfileHasTheSameMembers(t *testing.T) {
	t.Parallel()
	ours, theirs := jsonMembers(t, reflect.TypeFor[Profile](), ""), jsonMembers(t, reflect.TypeFor[wire.Profile](), "")
	for name := range ours {
		if !theirs[name] {
			t.Errorf("wire.Profile needs %s, with omitzero; %s", name, recipe)
		}
	}
	for name := range theirs {
		if _, ok := ours[name]; !ok {
			t.Errorf("wire.Profile has %s, and Profile does not; %s", name, recipe)
		}
	}
	for _, level := range slices.Compact(slices.Sorted(maps.Values(MemberLevels()))) {
		for _, definition := range golden(t, level) {
			var read wire.Profile
			if err := json.Unmarshal(definition, &read); err != nil {
				t.Fatalf("%s: %v", definition, err)
			}
			written, err := json.Marshal(read)
			if err != nil {
				t.Fatal(err)
			}
			if again, err := parsedProfile(t, string(written)).Canonical(); err != nil || !bytes.Equal(again, definition) {
				t.Errorf("reading a profile and writing it back changes it (%v)\nwas %s\nis  %s", err, definition, again)
			}
		}
	}
}
