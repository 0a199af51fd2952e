package keytypetest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/commands/keyfile"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// wantEveryType fails unless listed has exactly the declared types and the extra names, in any order.
func wantEveryType(t *testing.T, place string, listed []string, extra ...string) {
	t.Helper()
	want := slices.Clone(extra)
	for _, typ := range keystate.KeyTypes() {
		want = append(want, string(typ))
	}
	slices.Sort(want)

	if diff := cmp.Diff(want, slices.Sorted(slices.Values(listed))); diff != "" {
		t.Errorf("the key types in %s (-declared +listed):\n%s", place, diff)
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// captures returns the first group of each match.
func captures(pattern, text string) []string {
	var found []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func TestKeyTypesHaveWireConstants(t *testing.T) {
	t.Parallel()
	source := read(t, "client/wire/transit_key.go") + read(t, "client/wire/transit_mldsa.go")
	wantEveryType(t, "the constants of client/wire", captures(`(?m)^\tKey\w+ += "(.+)"`, source), wire.KeyMLDSA)
}

// The OpenAPI document, the CLI's help and completions, apply, and the console's form take the types from these tags.
func TestKeyTypesAreInWireTags(t *testing.T) {
	t.Parallel()
	var sets []string
	for _, typ := range keystate.KeyTypes() {
		if typ.MLDSA() {
			sets = append(sets, typ.ParameterSet())
		}
	}

	for request, fields := range map[string][]settings.Field{
		"wire.KeyCreateRequest": settings.Flat[wire.KeyCreateRequest](),
		"wire.KeyImportRequest": settings.Flat[wire.KeyImportRequest](),
	} {
		enums := map[string][]string{}
		for _, field := range fields {
			enums[field.Name] = field.Enum
		}

		wantEveryType(t, "the enum tag of "+request, enums["type"], wire.KeyMLDSA)
		if got := enums["parameter_set"]; !slices.Equal(got, sets) {
			t.Errorf("%s has the parameter sets %v, want %v", request, got, sets)
		}
	}
}

func TestKeyTypesAreImportedInTheRightForm(t *testing.T) {
	t.Parallel()
	for _, typ := range keystate.KeyTypes() {
		if got, want := keyfile.Symmetric(string(typ)), !typ.Asymmetric(); got != want {
			t.Errorf("keyfile.Symmetric(%q) is %t, want %t", typ, got, want)
		}
	}
}

func TestKeyTypesAreInTheManual(t *testing.T) {
	t.Parallel()
	_, section, _ := strings.Cut(read(t, "docs/keys/keys.md"), "\n## Types\n")
	section, _, _ = strings.Cut(section, "\n## ")

	var listed []string
	for line := range strings.Lines(section) {
		cells := strings.Split(line, "|")
		if len(cells) < 5 {
			continue
		}
		signs := strings.TrimSpace(cells[3]) != "No"
		encrypts := strings.TrimSpace(cells[4]) != "No"

		for _, name := range captures("`(.+?)`", cells[1]) {
			listed = append(listed, name)
			if want := keystate.KeyType(name).Signs(); signs != want {
				t.Errorf("docs/keys/keys.md: for %s, Signs is %t, want %t", name, signs, want)
			}
			if want := keystate.KeyType(name).Encrypts(); encrypts != want {
				t.Errorf("docs/keys/keys.md: for %s, Encrypts is %t, want %t", name, encrypts, want)
			}
		}
	}
	wantEveryType(t, "the table of types in docs/keys/keys.md", listed)
}
