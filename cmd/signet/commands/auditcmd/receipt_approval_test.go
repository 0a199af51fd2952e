package auditcmd

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestOnlyASuccessfulSignatureProvesAFile(t *testing.T) {
	t.Parallel()
	for record, want := range map[string]bool{
		`"operation":"transit/sign","outcome":"ok"`:       true,
		`"operation":"transit/sign","outcome":"withheld"`: false,
		`"operation":"transit/sign","outcome":"refused"`:  false,
		`"operation":"transit/keys/csr","outcome":"ok"`:   false,
	} {
		f, err := fieldsOf(wire.AuditRecord{Line: `{` + record + `,"fields":{"approval.digest":"sha2-256:00"}}`})
		if got := f.approvedSignature() != nil; err != nil || got != want {
			t.Errorf("%s: got %t, %v", record, got, err)
		}
	}
}
