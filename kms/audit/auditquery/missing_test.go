package auditquery_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestPermittedReadOfAMissingObjectIsNoRefusal(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	_, err := n.AppRole.ReadRole(n.Call(n.Root, "GET", "auth/approle/role/none"), "none")
	wantError(t, err, errs.NotFound, "")
	_, err = n.JWT.ReadProfile(n.Call(n.Root, "GET", "jwt/issuers/none/profiles/p"), "none", "p")
	wantError(t, err, errs.NotFound, "")
	_, err = n.JWT.ReadVersion(n.Call(n.Root, "GET", "jwt/issuers/none/versions/1"), "none", "1")
	wantError(t, err, errs.IssuerNotFound, "")
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}})
	_, err = n.AppRole.ReadRole(n.Call(token, "GET", "auth/approle/role/none"), "none")
	wantError(t, err, errs.PermissionDenied, "")

	wantCount(n, "outcome=refused", 1, "")
	wantCount(n, "outcome=ok&code=not_found", 2, "")
	wantCount(n, "outcome=ok&operation=jwt/*", 2, "")
	wantCount(n, "text=/read&skip_reads=true", 1, "")
}

// Package operation has no imports, so it spells the constants of other packages as strings.
func TestTableOfOperationsSpellsConstantsCorrectly(t *testing.T) {
	t.Parallel()
	hashes := []string{
		gate.HashSigned, gate.HashVerified, gate.HashMACed, gate.HashEncrypted, gate.HashDecrypted,
		gate.HashSignature, gate.HashMAC, gate.HashCiphertext, gate.HashToken,
	}
	events := []string{"", wire.JWTEventIssued, wire.JWTEventVerified, wire.JWTEventRevoked, wire.JWTEventUsed}
	for _, op := range operation.All() {
		for kind := range strings.FieldsSeq(op.Hashes) {
			if !slices.Contains(hashes, kind) {
				t.Errorf("%s has the unknown kind of hash %q", op.Name, kind)
			}
		}
		if !slices.Contains(events, string(op.JWT)) {
			t.Errorf("%s has the unknown event %q", op.Name, op.JWT)
		}
	}
	for _, code := range operation.MissingCodes() {
		if !slices.Contains(wire.Codes(), wire.Code(code)) {
			t.Errorf("%q is not an error code", code)
		}
	}
}
