package credential

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/scripts/wording"
)

// The tests of package api try each kind of credential at each endpoint.
func TestMisplacedPassesTheWantedForm(t *testing.T) {
	t.Parallel()
	key := stored.Secret("key")
	token := NewToken(key).Reveal()
	for text, form := range map[string]Form{
		token: FormToken, NewSecretID(key).Reveal(): FormSecretID, NewWrappingToken(key, 1).Reveal(): FormWrapping,
		strings.Repeat("a", 24): FormAccessor, "00000000-0000-0000-0000-000000000000": FormUUID,
	} {
		if cause := Misplaced(text, form); cause != "" || !HasForm(text, form) || Misplaced(text, form%FormUUID+1) == "" {
			t.Errorf("form %d: %s", form, cause)
		}
	}
	for text, want := range map[string]string{"Bearer " + token: "Authorization", `"` + token + `"`: "quotes", token + "\u200b": "U+200B", "sgb.x": "@batch-token"} {
		if cause := Misplaced(text, FormSecretID); !wording.Says(t, cause, want) {
			t.Errorf("%q does not name %s", cause, want)
		}
	}
}
