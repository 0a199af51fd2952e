package auditquery_test

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestUnknownKIDIsInDoubtOnlyBesideARecordThatMayHaveIt(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	engine(n, "team", "ed25519")
	signed := "operation=transit/sign&kid=" + kidAt(n, "team")
	recordBatchWithoutKID(n, "team")
	wantCount(n, "kid=unknown", 0, "")

	later := fromNow()
	signBatch(n, "team", 3)
	disable(n, "team", new(time.Duration))
	wantCount(n, signed+later, 3, "")
	wantCount(n, signed, 3, "record no kid")
	n.Succeeds(n.Core.Audit.Append(&audit.Record{Type: audit.TypeRequest, Operation: "jwt/revoke", Issuer: "gone", KeyVersion: 1, Outcome: audit.OutcomeOK}))
	wantCount(n, "kid=unknown"+later, 0, "record no kid")

	engine(n, "other", "ed25519")
	wantCount(n, signed, 3, "record no kid")
}

func TestKIDOfADisabledEngineIsNotItsSuccessors(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	engine(n, "team", "ed25519")
	signed := "operation=transit/sign&kid=" + kidAt(n, "team")
	signBatch(n, "team", 3)
	disable(n, "team", nil)
	engine(n, "team", "ed25519")
	signBatch(n, "team", 2)
	wantCount(n, signed, 3, "")
	recordBatchWithoutKID(n, "team")
	wantCount(n, signed, 3, "record no kid")
}

func TestExcludedKIDRemovesWhatItSelects(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	engine(n, "team", "ed25519")
	engine(n, "other", "ed25519")
	recordBatchWithoutKID(n, "team")
	signBatch(n, "other", 2)
	query := "operation=transit/sign&exclude=kid:" + kidAt(n, "team")
	wantCount(n, query, 2, "")
	find(n, query+"&follow=true&after="+find(n, query).Tail)
}

func TestRewrapIsFoundByTheVersionThatItRecords(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	engine(n, "team", "aes256-gcm96")
	rewrap := func(fields map[string]string) {
		n.Succeeds(n.Core.Audit.Append(&audit.Record{
			Type: audit.TypeRequest, Operation: "transit/rewrap", Path: "team/rewrap/web", Key: "web", KID: "fifth", KeyVersion: 5, Outcome: audit.OutcomeOK, Fields: fields,
		}))
	}
	rewrap(map[string]string{"decrypted_version": "1", "decrypted_kid": kidAt(n, "team")})
	wantCount(n, "kind=use&kid=unknown", 0, "")
	rewrap(map[string]string{"decrypted_version": "3-4"})
	wantCount(n, "kind=use&kid="+kidAt(n, "team"), 1, "")
	wantCount(n, "kind=use&key_version=1", 1, "")
	wantCount(n, "kind=use&key_version=2", 0, "")
	wantCount(n, "kind=use&key_version=4", 0, "rewraps")
	wantCount(n, "kind=use&key_version=5", 2, "")
	wantCount(n, "kind=use&kid=unknown", 0, "rewraps")
}
