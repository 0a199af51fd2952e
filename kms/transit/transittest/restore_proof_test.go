package transittest

import (
	"testing"

	"github.com/signet-kms/signet/kms/errs"
)

// Anyone can write a backup that has a key's public half, so that gives no right to change the key.
func TestForcedRestoreDoesNotTakeOverAPublicKey(t *testing.T) {
	n := newVaultRoad(t)
	whole := backupSampleOf(t, "vault", "rsa-2048")
	public := whole
	public.Backup = whole.edited(t, func(_, all backupObject) {
		for _, e := range all.at("archived_keys")["keys"].([]any)[:2] {
			e.(map[string]any)["rsa_key"] = nil
		}
	})
	first := public
	first.Backup = public.before(t, 1)
	n.mustRestore("partner", first.Backup, false)
	n.mustRestore("partner", first.Backup, true)
	n.wantRefused("partner", public.Backup, true, errs.BadRequest, "cannot add a version")
	n.wantRefused("partner", first.edited(t, func(p, _ backupObject) { p["min_encryption_version"] = 1 }), true, errs.BadRequest, "cannot change a setting")
	if k, _ := n.mustRestore("partner", whole.Backup, true); k.Latest != whole.Latest || k.Versions[0].PublicOnly() {
		t.Errorf("a backup with the private key made it %+v", k.Key)
	}
}
