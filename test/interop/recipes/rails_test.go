//go:build slow

package recipes

import (
	"net/http"
	"testing"
)

// railsPolicy has the rules that the README of vault-rails 0.10.0 asks for, in the syntax that
// preceded capabilities.
const railsPolicy = `
path "sys/renew/*"             { policy = "write" }
path "auth/token/renew/*"      { policy = "write" }
path "transit/encrypt/myapp_*" { policy = "write" }
path "transit/decrypt/myapp_*" { policy = "write" }
`

// The steps are those of the README of vault-rails 0.10.0. The requests are those that
// lib/vault/rails.rb makes through vault-ruby 0.20.1: a PUT with the plaintext or ciphertext, and with a
// context if the attribute has one.
func TestVaultRails(t *testing.T) {
	t.Parallel()
	report(t, "vault-rails (its requests)", "0.10.0")
	admin := start(t)
	admin.mount("transit")
	app := admin.grant("myapp", railsPolicy)

	// vault-rails leaves the creation of keys to encrypt. Signet wants that allowed once for the mount.
	if serverKind() == "signet" {
		app.refuses(http.StatusBadRequest, "transit/encrypt/myapp_people_ssn", object{"plaintext": []byte("x")})
		admin.write("transit/config/keys", object{"disable_upsert": false})
	}
	ssn := app.roundTrip("transit", "myapp_people_ssn", "123-45-6789", nil)
	app.refuses(http.StatusForbidden, "transit/encrypt/other_people_ssn", object{"plaintext": []byte("x")})

	// The first request of an attribute with a context creates a derived key.
	card := app.roundTrip("transit", "myapp_people_card", "4111", []byte("user_1"))
	app.refuses(http.StatusBadRequest, "transit/decrypt/myapp_people_card", object{"ciphertext": card, "context": []byte("user_2")})

	// A key that was created beforehand, as the README shows, is not derived and ignores the context.
	admin.write("transit/keys/myapp_people_phone", object{"create": "1"})
	app.roundTrip("transit", "myapp_people_phone", "555-0100", []byte("user_1"))

	// After a rotation, new records get the new version and old ones stay readable.
	admin.write("transit/keys/myapp_people_ssn/rotate", nil)
	if got := app.roundTrip("transit", "myapp_people_ssn", "987-65-4321", nil); got[:9] != "vault:v2:" {
		t.Errorf("the ciphertext after a rotation is %s", got)
	}
	var old cipherResponse
	app.call(http.MethodPut, "transit/decrypt/myapp_people_ssn", object{"ciphertext": ssn}, &old)
	if string(old.Data.Plaintext) != "123-45-6789" {
		t.Errorf("the old record decrypts to %q", old.Data.Plaintext)
	}

	// The options path and key.
	admin.mount("transport")
	admin.write("transport/keys/pci-data", nil)
	admin.roundTrip("transport", "pci-data", `{"number":"4111"}`, nil)
}
