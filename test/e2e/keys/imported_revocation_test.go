//go:build slow

package keys_test

import (
	"crypto"
	"crypto/elliptic"
	"crypto/rand"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Tokens that an imported key signed outside Signet can be revoked. Marking the key as compromised
// also invalidates them.
func TestRevocationsUnderImportedKeys(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	o := fixture.NewImporter(t, n)
	issuer := func(iss, alg, kid string, key crypto.PrivateKey) object {
		return object{
			"issuer": iss, "alg": alg, "deletion_allowed": true,
			"import": object{"ciphertext": o.Wrapped(key), "kid": kid, "token_ttl": "1h"},
		}
	}
	const year2100 = 4_102_444_800

	t.Run("a compromised secret", func(t *testing.T) {
		secret := []byte(rand.Text() + rand.Text())
		n.Must("jwt/issuers/leaked", issuer("leaked", "HS256", "a", secret))
		again := func(kid string) object { return object{"import": object{"ciphertext": o.Wrapped(secret), "kid": kid}} }
		n.Must("jwt/rotate/leaked", again("b"))
		token := signExternallyWithType(t, "", "HS256", "", secret, object{"iss": "leaked", "exp": year2100})
		apitest.WantWarning(t, n.Must("jwt/compromise/leaked", object{"kid": "a"}), "version 2 of the issuer leaked")
		fixture.WantInactiveReason(t, n, "leaked", token, "key_compromised")
		n.Must("jwt/issuers/leaked/state", object{"kid": "a", "state": "destroyed"})
		fixture.WantInactiveReason(t, n, "leaked", token, "key_compromised")
		apitest.WantError(t, n.Post("jwt/rotate/leaked", n.Root(), again("c")), 400, "bad_request")
		apitest.WantError(t, n.Post("jwt/issuers/next", n.Root(), issuer("next", "HS256", "c", secret)), 400, "bad_request")

		fresh := []byte(rand.Text() + rand.Text())
		apitest.WantStatus(t, n.Post("jwt/rotate/leaked", n.Root(), object{"import": object{"ciphertext": o.Wrapped(fresh)}}), 200)
		n.Must("jwt/compromise/leaked", object{"kid": "b"})
		fixture.WantInactiveReason(t, n, "leaked", signExternallyWithType(t, "", "HS256", "", fresh, object{"iss": "leaked", "exp": year2100}), "")
	})

	t.Run("one key at two issuers", func(t *testing.T) {
		key := newEC(t, elliptic.P256())
		n.Must("jwt/issuers/blue", issuer("blue", "ES256", "a", key))
		n.Must("jwt/issuers/green", issuer("green", "ES256", "a", key))
		n.Must("transit/keys/raw/import", object{"type": "ecdsa-p256", "ciphertext": o.Wrapped(key)})
		token := signExternallyWithType(t, "", "ES256", "", key, object{"iss": "green", "exp": year2100})
		apitest.WantError(t, n.Post("jwt/revoke/blue", n.Root(), object{"token": token}), 400, "bad_request")
		apitest.WantStatus(t, fixture.PostForm(n, "jwt/revocation/blue", n.Root(), url.Values{"token": {token}}), 400)

		n.Policy("blue", `path "jwt/compromise/blue" { capabilities = ["update", "sudo"] }`)
		limited := fixture.NewToken(t, n, n.Root(), object{"policies": "blue"}).Text("auth", "client_token")
		r := n.Post("jwt/compromise/blue", limited, object{"kid": "a", "dry_run": true})
		if apitest.WantWarning(t, r, "don't have permission to read"); strings.Contains(r.String(), "green") {
			t.Errorf("names an issuer that the caller may not read: %s", r)
		}
		apitest.WantWarning(t, n.Must("jwt/compromise/blue", object{"kid": "a"}), "version 1 of the key raw")
		apitest.WantWarning(t, n.Must("transit/keys/raw/state", object{"version": 1, "state": "compromised"}), "version 1 of the issuer green")
	})

	t.Run("a token that outlives token_ttl", func(t *testing.T) {
		key := newEC(t, elliptic.P256())
		n.Must("jwt/issuers/long", issuer("long", "ES256", "a", key))
		keptUntil := func(what object, want int64) {
			t.Helper()
			r := n.Must("jwt/revoke/long", what)
			if kept, err := time.Parse(time.RFC3339, r.Text("data", "kept_until")); err != nil || kept.Unix() < want {
				t.Errorf("%v is forgotten early: %s", what, r)
			}
		}
		nextYear := time.Now().AddDate(1, 0, 0).Unix()
		keptUntil(object{"sub": "user:1"}, nextYear)
		keptUntil(object{"jti": "a", "exp": year2100}, year2100)
		keptUntil(object{"jti": "b"}, nextYear)
		token := signExternallyWithType(t, "", "ES256", "", key, object{"iss": "long", "jti": "b", "exp": year2100})
		apitest.WantStatus(t, fixture.PostForm(n, "jwt/revocation/long", n.Root(), url.Values{"token": {token}}), 200)
		keptUntil(object{"jti": "b"}, year2100)
	})

	t.Run("an application that is deleted between two issuers", func(t *testing.T) {
		key := newEC(t, elliptic.P256())
		n.Must("identity/applications/shop", object{})
		n.Must("jwt/issuers/before", issuer("moved", "ES256", "a", key))
		apitest.WantStatus(t, n.Do("DELETE", "jwt/issuers/before?grace=0", n.Root(), nil), 204)
		poll.Eventually(t, "the issuer is destroyed", func() bool { return n.Do("LIST", "jwt/issuers?deleted=true", n.Root(), nil).Status == 404 })
		apitest.WantStatus(t, n.Do("DELETE", "identity/applications/shop", n.Root(), nil), 204)
		n.Must("jwt/issuers/after", issuer("moved", "ES256", "a", key))
		for client, want := range map[string]string{"shop": "revoked", "web": ""} {
			claims := object{"iss": "moved", "client_id": client, "iat": time.Now().Unix() - 600, "exp": year2100}
			fixture.WantInactiveReason(t, n, "after", signExternallyWithType(t, "", "ES256", "a", key, claims), want)
		}
	})
}
