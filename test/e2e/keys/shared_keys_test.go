//go:build slow

package keys_test

import (
	"encoding/base64"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// hmacBackup returns an HMAC key's backup in Vault's format.
func hmacBackup(secret []byte) string {
	const format = `{"policy":{"name":"mac","type":11,"key_size":%d,"latest_version":1,"keys":{"1":{"key":%q}}}}`
	encode := base64.StdEncoding.EncodeToString
	return encode(fmt.Appendf(nil, format, len(secret), encode(secret)))
}

func wantNotShared(t *testing.T, r apitest.Reply) {
	t.Helper()
	if warnings := fmt.Sprint(r.At("warnings")); strings.Contains(warnings, "same private key") {
		t.Errorf("unexpected warning: %s", warnings)
	}
}

func TestSharedKeyWarnings(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	wrap := fixture.NewImporter(t, n).Wrapped
	first := fixture.NewEd25519(t)
	second := fixture.NewEd25519(t)
	const shared = "a transit key (version 1 of the key web) and an issuer (version 1 of the issuer acme)"

	// Neither a derived key nor a public key can sign the issuer's tokens.
	wantNotShared(t, n.Must("jwt/issuers/acme", object{
		"issuer":           "acme",
		"alg":              "EdDSA",
		"deletion_allowed": true,
		"import":           object{"ciphertext": wrap(first)},
	}))
	wantNotShared(t, n.Must("transit/keys/derived/import",
		object{"type": "ed25519", "derived": true, "ciphertext": wrap(first)}))
	wantNotShared(t, n.Must("transit/keys/web/import", object{"type": "ed25519", "public_key": publicHalf(t, first)}))
	apitest.WantWarning(t, n.Must("transit/keys/web/import_version", object{"ciphertext": wrap(first)}), shared)

	// A pending version of an issuer counts.
	n.Must("jwt/rotate/acme", object{"import": object{"ciphertext": wrap(second)}})
	added := n.Must("transit/keys/web/import_version", object{"ciphertext": wrap(second)})
	apitest.WantWarning(t, added, "version 2 of the issuer acme")

	// The warning names only what the caller may read.
	importer := n.Allow("importer", "transit/keys/team*", "read", "update")
	limited := n.Post("transit/keys/team/import", importer, object{"type": "ed25519", "ciphertext": wrap(second)})
	apitest.WantWarning(t, limited,
		"key team, 1 that you don't have permission to read) "+
			"and an issuer (1 that you don't have permission to read)")

	n.Must("transit/keys/web/config", object{"deletion_allowed": true})
	for _, path := range []string{"transit/keys/web", "jwt/issuers/acme"} {
		apitest.WantStatus(t, n.Do("DELETE", path, n.Root(), nil), 204)
		listed := fmt.Sprint(n.Get("sys/audit/inventory", n.Root()).At("data", "shared_keys"))
		if strings.Contains(listed, "web") {
			t.Errorf("after deleting %s, the inventory has %s", path, listed)
		}
		apitest.WantWarning(t, n.Must(path+"/undelete", nil), shared)
	}

	backup := fixture.SaveBackup(t, n)
	apitest.WantWarning(t, fixture.RestoreBackup(n, backup), shared)
}

func TestSharedSecretOnAnotherMount(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	secret := fixture.RandomBytes(32)
	imported := object{"ciphertext": fixture.NewImporter(t, n).Wrapped(secret), "kid": "old"}
	n.Must("jwt/issuers/acme", object{"issuer": "acme", "alg": "HS256", "import": imported})
	n.Must("sys/mounts/team", object{"type": "transit"})
	const copyName = "version 1 of the key mac on the mount team"
	apitest.WantWarning(t, n.Must("team/restore", object{"backup": hmacBackup(secret)}), copyName)

	accessor := n.Get("sys/mounts/team", n.Root()).Text("data", "accessor")
	n.Must("team/keys/mac/config", object{"deletion_allowed": true})
	n.Do("DELETE", "sys/mounts/team", n.Root(), nil)
	wantValue(t, n.Get("sys/audit/inventory", n.Root()), "[]", "shared_keys")
	apitest.WantWarning(t, n.Must("sys/deleted-mounts/"+accessor+"/undelete", nil), copyName)

	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "backup"), fixture.SaveBackup(t, n))
	tombstones := fixture.WriteFile(t, filepath.Join(t.TempDir(), "tombstones"), fixture.TombstonesOf(t, n))
	cluster := apitest.NewCluster(t, 1)
	recovered := cluster.Add("recovered")
	cluster.Nodes = cluster.Nodes[:1] // the recovered node forms a cluster of its own
	recovered.RestoreFrom(n, backup, "--tombstones", tombstones)
	enabled := recovered.Must("sys/storage/raft/restored/enable", object{"mount": "team", "name": "mac"})
	apitest.WantWarning(t, enabled, copyName)

	apitest.WantWarning(t, n.Must("jwt/compromise/acme", object{"kid": "old"}), copyName)
	wantValue(t, n.Get("sys/audit/inventory", n.Root()), "[]", "shared_keys")
}
