package credential_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/state/stored"
)

// The tests of package api try each kind of credential at each endpoint.
func TestMisplacedPassesTheWantedForm(t *testing.T) {
	t.Parallel()
	key := stored.Secret("key")
	token := credential.NewToken(key).Reveal()
	for text, form := range map[string]credential.Form{
		token: credential.FormToken, credential.NewSecretID(key).Reveal(): credential.FormSecretID, credential.NewWrappingToken(key, 1).Reveal(): credential.FormWrapping,
		strings.Repeat("a", 24): credential.FormAccessor, "00000000-0000-0000-0000-000000000000": credential.FormUUID,
	} {
		if cause := credential.Misplaced(text, form); cause != "" || !credential.HasForm(text, form) || credential.Misplaced(text, form%credential.FormUUID+1) == "" {
			t.Errorf("form %d: %s", form, cause)
		}
	}
	for text, want := range map[string]string{"Bearer " + token: "Authorization", `"` + token + `"`: "quotes", token + "\u200b": "U+200B", "sgb.x": "batch token"} {
		if cause := credential.Misplaced(text, credential.FormSecretID); !strings.Contains(cause, want) {
			t.Errorf("%q does not name %s", cause, want)
		}
	}
}
