package approle_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestSecretIDsRespectRoleLimits(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Role("role", wire.AppRoleRequest{SecretIDNumUses: wire.IntOf(3), SecretIDTTL: wire.DurationOf(time.Hour), SecretIDBoundCIDRs: []string{"10.0.0.0/8", "::1"}, TokenBoundCIDRs: []string{"10.1.0.0/16"}})
	n.Role("free", wire.AppRoleRequest{})
	custom := func(text string) *credential.SecretIDText { return kmstest.Ptr(credential.SecretIDFrom(text)) }
	for label, req := range map[string]approle.SecretIDRequest{
		"more uses": {Uses: kmstest.Ptr(int64(4))}, "no limit": {Uses: kmstest.Ptr(int64(0))}, "negative": {Uses: kmstest.Ptr(int64(-1))},
		"longer": {TTL: kmstest.Ptr(2 * time.Hour)}, "no expiry": {TTL: kmstest.Ptr(time.Duration(0))}, "negative ttl": {TTL: kmstest.Ptr(-time.Hour)},
		"other address": {CIDRs: []string{"11.0.0.1"}}, "wider": {CIDRs: []string{"10.0.0.0/7"}}, "invalid address": {CIDRs: []string{"x"}}, "one inside and one not": {CIDRs: []string{"10.0.0.1", "::2"}},
		"wider token": {TokenCIDRs: []string{"10.0.0.0/8"}},
		"empty":       {Custom: custom("")}, "short": {Custom: custom("0123456789abcde")}, "with a space": {Custom: custom("0123456789 abcdef")}, "no ASCII": {Custom: custom("0123456789abcdé")},
		"long": {Custom: custom(strings.Repeat("x", credential.MaxCustomSecret+1))}, "a token": {Custom: custom(n.Root)}, "reserved prefix": {Custom: custom("sgs.0123456789abc")},
		"secret metadata": {Metadata: map[string]string{"a": n.Root}}, "oversized metadata": {Metadata: map[string]string{"a": strings.Repeat("x", field.MaxMetaBytes)}},
	} {
		if _, _, err := n.AppRole.CreateSecretID(t.Context(), n.RootCall(kmstest.RolePrefix), "role", req); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", label, err)
		}
	}
	_, info := n.SecretID("role", approle.SecretIDRequest{})
	if info.Uses != 3 || info.TTL != time.Hour || info.Expires.Sub(info.Created) != time.Hour {
		t.Errorf("%+v", info)
	}
	_, info = n.SecretID("role", approle.SecretIDRequest{Uses: kmstest.Ptr(int64(2)), TTL: kmstest.Ptr(time.Minute), CIDRs: []string{"10.9.0.0/16", "::1"}, TokenCIDRs: []string{"10.1.2.3"}})
	if info.Uses != 2 || info.TTL != time.Minute || len(info.CIDRs) != 2 {
		t.Errorf("%+v", info)
	}
	if _, info = n.SecretID("free", approle.SecretIDRequest{TTL: kmstest.Ptr(2 * auth.MaxTTL)}); info.TTL != auth.MaxTTL {
		t.Errorf("%+v", info)
	}
	n.SecretID("free", approle.SecretIDRequest{Custom: custom("0123456789abcdef")})
	if _, _, err := n.AppRole.CreateSecretID(t.Context(), n.RootCall(kmstest.RolePrefix), "free", approle.SecretIDRequest{Custom: custom("0123456789abcdef")}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("registered twice: %v", err)
	}
	n.SecretID("role", approle.SecretIDRequest{Custom: custom("0123456789abcdef")}) // a different role may register the same custom secret id
	if _, _, err := n.AppRole.CreateSecretID(t.Context(), n.RootCall(kmstest.RolePrefix), "none", approle.SecretIDRequest{}); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
}

// A secret id cannot be looked up or destroyed through another role.
func TestSecretIDsOfAnotherRoleAreOutOfReach(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Role("mine", wire.AppRoleRequest{})
	id := n.Role("theirs", wire.AppRoleRequest{})
	secret, info := n.SecretID("theirs", approle.SecretIDRequest{})
	for label, ref := range map[string]approle.SecretIDRef{"by value": {Text: credential.SecretIDFrom(secret)}, "by its accessor": {Accessor: info.Accessor}} {
		if found, err := n.AppRole.LookupSecretID(n.RootCall(kmstest.RolePrefix), "mine", ref); found != nil || err != nil && !errors.Is(err, errs.NotFound) {
			t.Errorf("%s: %+v, %v", label, found, err)
		}
		if err := n.AppRole.DestroySecretID(t.Context(), n.RootCall(kmstest.RolePrefix), "mine", ref); err != nil && !errors.Is(err, errs.NotFound) {
			t.Errorf("%s: %v", label, err)
		}
		if found, err := n.AppRole.LookupSecretID(n.RootCall(kmstest.RolePrefix), "theirs", ref); err != nil || found.Accessor != info.Accessor {
			t.Errorf("%s: %+v, %v", label, found, err)
		}
		if _, err := n.AppRole.LookupSecretID(n.RootCall(kmstest.RolePrefix), "none", ref); !errors.Is(err, errs.NotFound) {
			t.Errorf("%s: %v", label, err)
		}
	}
	if _, _, err := n.Login(id, secret); err != nil {
		t.Errorf("the secret id was destroyed through another role: %v", err)
	}
	if _, err := n.AppRole.ListSecretIDs(n.Call(n.Root, "LIST", kmstest.RolePrefix), "mine"); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
	if err := n.AppRole.DestroySecretID(t.Context(), n.RootCall(kmstest.RolePrefix), "theirs", approle.SecretIDRef{Text: credential.SecretIDFrom(secret)}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.Login(id, secret); !errors.Is(err, errs.InvalidCredentials) {
		t.Error("a destroyed secret id logs in")
	}
	// A secret id's accessor is not valid as a token accessor.
	if n.Core.Replica.View().TokenByAccessor(info.Accessor) != nil {
		t.Error("the accessor of a secret id leads to a token")
	}
}
