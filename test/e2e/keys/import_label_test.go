//go:build slow

package keys_test

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"os/exec"
	"strings"
	"testing"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func publicHalf(t *testing.T, key crypto.Signer) string {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	apitest.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}

func wantLabelRejected(t *testing.T, r apitest.Reply, code, text string) {
	t.Helper()
	apitest.WantText(t, apitest.WantError(t, r, 400, code), text)
	if field := r.Text("field"); field != "jwt_kid" {
		t.Errorf("the error names the field %q, want jwt_kid", field)
	}
}

func TestImportedJWTKID(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	wrap := fixture.NewImporter(t, n).Wrapped
	first := fixture.NewEd25519(t)
	second := fixture.NewEd25519(t)
	importVersion := func(body object) apitest.Reply {
		return n.Post("transit/keys/web/import_version", n.Root(), body)
	}

	created := n.Must("transit/keys/web/import",
		object{"type": "ed25519", "public_key": publicHalf(t, first), "jwt_kid": "old"})
	thumbprint := created.Text("data", "keys", "1", "kid")
	for label, reason := range map[string]string{
		"old":                    "unique",
		thumbprint:               "unique",
		strings.Repeat("k", 257): "256 bytes",
		"two\nlines":             "printable",
		"reversed\u202e":         "printable",
		"old ":                   "space",
		n.Root():                 "looks like a token",
	} {
		rejected := importVersion(object{"public_key": publicHalf(t, second), "jwt_kid": label})
		wantLabelRejected(t, rejected, "bad_request", reason)
	}
	for _, body := range []object{
		{"type": "hmac", "ciphertext": wrap(fixture.RandomBytes(32)), "jwt_kid": "old"},
		{"type": "ed25519", "derived": true, "ciphertext": wrap(first), "jwt_kid": "old"},
	} {
		wantLabelRejected(t, n.Post("transit/keys/other/import", n.Root(), body), "bad_request", "symmetric or derived")
	}

	// Adding a private key keeps a version's label, or gives it its first one.
	wantLabelRejected(t, importVersion(object{"ciphertext": wrap(first), "jwt_kid": "new"}), "bad_request", "already")
	wantValue(t, importVersion(object{"ciphertext": wrap(first)}), "old", "keys", "1", "jwt_kid")
	wantValue(t, importVersion(object{"public_key": publicHalf(t, second)}), 2, "latest_version")
	wantValue(t, importVersion(object{"ciphertext": wrap(second), "jwt_kid": "new"}), "new", "keys", "2", "jwt_kid")

	// Audit records and bans ignore the label.
	signed := n.Must("transit/sign/web", object{"input": "aGk=", "key_version": 1})
	if kid := fixture.Records(t, n, fixture.OfRequest(signed))[0].KID; kid != thumbprint {
		t.Errorf("the audit record has the kid %q, want %q", kid, thumbprint)
	}
	n.Must("transit/keys/web/state", object{"version": 1, "state": "compromised"})
	renamed := object{"type": "ed25519", "ciphertext": wrap(first), "jwt_kid": "renamed"}
	apitest.WantText(t, n.Post("transit/keys/other/import", n.Root(), renamed), "compromised")
	n.Must("transit/keys/other/import", object{"type": "ed25519", "ciphertext": wrap(second), "jwt_kid": "old"})
}

func TestKeysBelowLevel12(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Limit(testhook.FeatureLevel, int64(feature.JWTKID-1)))

	body := object{"type": "ed25519", "public_key": publicHalf(t, fixture.NewEd25519(t)), "jwt_kid": "old"}
	wantLabelRejected(t, n.Post("transit/keys/web/import", n.Root(), body), "cluster_level", "level 12")

	// The CLI imports a JWK anyway.
	jwk, err := gojose.JSONWebKey{Key: fixture.NewEd25519(t), KeyID: "old"}.MarshalJSON()
	apitest.NoError(t, err)
	n.WrappingKey(t)
	cli := exec.CommandContext(t.Context(), apitest.Binary(t), "key", "import", "web", "-", "--type", "ed25519")
	cli.Env = []string{"HOME=" + t.TempDir(), "SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root()}
	cli.Stdin = bytes.NewReader(jwk)
	output, err := cli.CombinedOutput()
	if err != nil {
		t.Fatalf("import a JWK: %v\n%s", err, output)
	}
	if !strings.Contains(string(output), "kid isn't kept") {
		t.Errorf("the import didn't warn about the kid:\n%s", output)
	}

	enabled := n.Post("transit/keys/web/config", n.Root(), object{"latest_is_signing": true})
	apitest.WantError(t, enabled, 400, "cluster_level")
	n.Must("transit/keys/web/config", object{"latest_is_signing": false})

	// HMAC secrets are imported without the hash that identifies their copies.
	secret := fixture.RandomBytes(32)
	wrapped := fixture.NewImporter(t, n).Wrapped(secret)
	n.Must("transit/keys/mac/import", object{"type": "hmac", "ciphertext": wrapped})
	n.Must("transit/restore/moved", object{"backup": hmacBackup(secret)})
	n.Must("jwt/issuers/acme", object{"issuer": "acme", "alg": "HS256", "import": object{"ciphertext": wrapped}})
}
