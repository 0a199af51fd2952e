package transit

import (
	"regexp"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/state/keystate"
)

// keyWithVersions returns a key whose versions are active, suspended, retired and exhausted in turn.
func keyWithVersions(typ keystate.KeyType, versions uint32) KeyInfo {
	out := KeyInfo{Key: &keystate.Key{Name: "web", Type: typ, Latest: versions, MinAvailable: 1}, withVersionInfo: true}
	for i := range versions {
		out.Versions = append(out.Versions, &keystate.KeyVersion{
			Number: i + 1, Type: typ, Encryptions: uint64(i%4/3) * keystate.MaxEncryptions,
			State: []keystate.VersionState{keystate.Active, keystate.Suspended, keystate.Retired, keystate.Active}[i%4],
		})
	}
	return out
}

func keyJSON(t *testing.T, k KeyInfo) string {
	t.Helper()
	b, err := json.Marshal(k)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// Vault's format has no state field for symmetric versions, so states go in version_states.
func TestStatesOfSymmetricVersions(t *testing.T) {
	t.Parallel()
	for typ, want := range map[keystate.KeyType]string{
		keystate.AES256GCM: `"version_states":{"2":"suspended","3":"retired","4":"spent"}`,
		keystate.XChaCha20: `"version_states":{"2":"suspended","3":"retired"}`,
		keystate.HMAC:      `"version_states":{"2":"suspended","3":"retired"}`,
		keystate.Ed25519:   "",
	} {
		got := keyJSON(t, keyWithVersions(typ, 4))
		if want == "" && strings.Contains(got, "version_states") || !strings.Contains(got, want) {
			t.Errorf("%s: %s", typ, got)
		}
	}
	if got := keyJSON(t, keyWithVersions(keystate.AES256GCM, 1)); strings.Contains(got, "version_states") {
		t.Errorf("all are active: %s", got)
	}
}

func TestVersionsAreWrittenOldestFirst(t *testing.T) {
	t.Parallel()
	const all, unusable = `"1":"2":"3":"4":"5":"6":"7":"8":"9":"10":"11":`, `"2":"3":"4":"6":"7":"8":"10":"11":`
	k := keyWithVersions(keystate.AES256GCM, 11)
	for summary, want := range map[bool]string{false: all + unusable + all, true: unusable + all + all} {
		k.summary = summary
		if got := strings.Join(regexp.MustCompile(`"\d+":`).FindAllString(keyJSON(t, k), -1), ""); got != want {
			t.Errorf("summary %v: got %s, want %s", summary, got, want)
		}
	}
}
