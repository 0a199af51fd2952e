package pgpcmd

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/cmd/signet/commands/pgpdigest"
)

func TestLabelDescribesOnlyDataSignatures(t *testing.T) {
	t.Parallel()
	const label = "[OpenPGP cleartext, EdDSA, 06A50F8AD98739B08AE514142A275CA229AA9770, 2026-12-29T13:52:10Z]"
	if _, ok := pgpdigest.ParseLabel("Release 1.2 " + label); !ok {
		t.Error("a valid label was rejected")
	}

	for old, replacement := range map[string]string{
		"cleartext": "certification",
		"EdDSA":     "DSA",
		"9770":      "977000",
		"2026":      "2162",
		"10Z":       "10+01:00",
		"]":         "] and more",
	} {
		reason := strings.Replace(label, old, replacement, 1)
		if _, ok := pgpdigest.ParseLabel(reason); ok {
			t.Errorf("%s was accepted", reason)
		}
	}
}
