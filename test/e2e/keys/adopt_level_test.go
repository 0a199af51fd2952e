//go:build slow

package keys_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// The node has no device, so these errors also show that it checks the level before it contacts one.
func TestAdoptionBelowLevel12(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t, apitest.Limit(testhook.FeatureLevel, int64(feature.DeviceKeys-1)))
	n := k.Node
	n.Must("transit/keys/software", object{"type": "ecdsa-p256"})
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})

	for _, dryRun := range []bool{false, true} {
		key := object{"device": "hsm", "device_key": "signet-1", "dry_run": dryRun}
		for path, body := range map[string]object{
			"transit/keys/new/import":              key,
			"transit/keys/software/import_version": key,
			"jwt/issuers/new":                      {"issuer": "https://new.example", "import": key},
			"jwt/rotate/acme":                      {"import": key},
		} {
			apitest.WantError(t, n.Post(path, n.Root(), body), http.StatusBadRequest, "cluster_level")
		}
	}

	asked := k.another("ruled", "ecdsa-p256").ask(k.job, object{"next_kid": strings.Repeat("A", 43)})
	apitest.WantError(t, asked, http.StatusBadRequest, "cluster_level")
}

func TestEd25519AdoptionBelowLevel13(t *testing.T) {
	t.Parallel()
	token := softhsm.Build(t).NewToken(t)
	token.Generate("signet-ed", "EC:edwards25519")
	token.Generate("signet-ec", "EC:prime256v1")
	n := apitest.New(t, apitest.Settings(token.Block()),
		apitest.Limit(testhook.FeatureLevel, int64(feature.DeviceKeys)))

	poll.Eventually(t, "an ECDSA key is adopted", func() bool {
		key := object{"device": "hsm", "device_key": "signet-ec", "dry_run": true}
		return n.Post("transit/keys/ec/import", n.Root(), key).Status == http.StatusOK
	})

	for _, dryRun := range []bool{false, true} {
		key := object{"device": "hsm", "device_key": "signet-ed", "dry_run": dryRun}
		for path, body := range map[string]object{
			"transit/keys/new/import": key,
			"jwt/issuers/new":         {"issuer": "https://new.example", "alg": "EdDSA", "import": key},
		} {
			apitest.WantError(t, n.Post(path, n.Root(), body), http.StatusBadRequest, "cluster_level")
		}
	}
}
