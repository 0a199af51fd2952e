package transit_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/transit"
)

// beforeProposal is a context that runs do when a write has its command and its intent, and
// asks for the deadline of the proposal.
type beforeProposal struct {
	context.Context
	do func()
}

func (b beforeProposal) Deadline() (time.Time, bool) {
	b.do()
	return b.Context.Deadline()
}

// The mount's grace period decides who needs sudo, and whether a deletion destroys at once.
func TestALongerGracePeriodOvertakesADeletion(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	_, err := n.JWT.WriteIssuer(t.Context(), n.RootCall("jwt/issuers/acme"), "acme", wire.IssuerRequest{Issuer: wire.StringOf("https://acme.example"), DeletionAllowed: wire.BoolOf(true)})
	n.Succeeds(err)
	setGrace := func(ctx context.Context, grace time.Duration) error {
		_, err := n.Transit.ConfigKeys(ctx, n.RootCall("transit/config/keys"), "transit", wire.KeysConfigRequest{DeletionGracePeriod: wire.DurationOf(grace)})
		return err
	}
	for name, write := range map[string]func(context.Context) error{
		"a key": func(ctx context.Context) error {
			return n.Transit.DeleteKey(ctx, n.RootCall("transit/keys/web"), ref, nil, 0)
		},
		"an issuer": func(ctx context.Context) error {
			return n.JWT.DeleteIssuer(ctx, n.RootCall("jwt/issuers/acme"), "acme", nil)
		},
	} {
		if err := setGrace(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		err := write(beforeProposal{t.Context(), sync.OnceFunc(func() {
			if err := setGrace(t.Context(), transit.MaxGrace); err != nil {
				t.Error(err)
			}
		})})
		if !errs.IsStale(err) {
			t.Errorf("the deletion of %s is not decided again: %v", name, err)
		}
	}
	if _, err := n.Sign(ref); err != nil {
		t.Errorf("the key: %v", err)
	}
}

func TestADeletedKeyDoesNothingUntilItIsUndeleted(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	signature, err := n.Sign(ref)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // to delete it again changes nothing
		if err := n.Delete(ref, nil); err != nil {
			t.Fatal(err)
		}
	}
	ctx, path := t.Context(), "transit/keys/web"
	refusals := map[string]error{}
	_, refusals["sign"] = n.Sign(ref)
	_, refusals["verify"] = n.Transit.Verify(n.RootCall("transit/verify/web"), ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello"), Signature: signature}}, false)
	_, refusals["rotate"] = n.Transit.RotateKey(ctx, n.RootCall(path+"/rotate"), ref)
	_, refusals["config"] = n.Transit.ConfigKey(ctx, n.RootCall(path+"/config"), ref, wire.KeyConfigRequest{})
	_, refusals["trim"] = n.Transit.TrimKey(ctx, n.RootCall(path+"/trim"), ref, wire.KeyTrimRequest{MinAvailableVersion: wire.IntOf(1)})
	_, refusals["create"] = n.Transit.CreateKey(ctx, n.RootCall(path), ref, wire.KeyCreateRequest{Type: "ed25519"})
	for what, err := range refusals {
		if !errors.Is(err, errs.KeyDeleted) || !strings.Contains(err.Error(), "undelete") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, err := n.Transit.ReadKey(n.Call(n.Root, "GET", path), ref, transit.VersionRange{}); !errors.Is(err, errs.NotFound) || err.Error() == errs.NotFound.Error() {
		t.Errorf("read: %v", err)
	}
	if _, err := n.Transit.ListKeys(n.Call(n.Root, "LIST", "transit/keys"), "transit"); !errors.Is(err, errs.NotFound) {
		t.Errorf("list: %v", err)
	}
	gone, err := n.Transit.DeletedKeys(n.Call(n.Root, "LIST", "transit/keys"), "transit")
	if err != nil || len(gone) != 1 || time.Duration(gone[0].DestroyAt-gone[0].Deleted) != transit.DefaultGrace {
		t.Fatalf("deleted: %+v, %v", gone, err)
	}
	day := 24 * time.Hour
	if err := n.Delete(ref, &day); !errors.Is(err, errs.BadRequest) {
		t.Errorf("another grace period for a deleted key: %v", err)
	}
	n.Restart()
	if _, err := n.Transit.UndeleteKey(ctx, n.RootCall(path+"/undelete"), ref); err != nil {
		t.Fatal(err)
	}
	if r, err := n.Transit.Verify(n.RootCall("transit/verify/web"), ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello"), Signature: signature}}, false); err != nil || !r[0].Valid {
		t.Fatalf("after undelete: %v", err)
	}
	if _, err := n.Transit.UndeleteKey(ctx, n.RootCall(path+"/undelete"), ref); !errors.Is(err, errs.BadRequest) {
		t.Errorf("undelete of a key in use: %v", err)
	}
}

func TestAKeyIsDestroyedWhenItsGracePeriodIsOver(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	short := 50 * time.Millisecond
	if err := n.Delete(ref, &short); err != nil {
		t.Fatal(err)
	}
	destroyed := func() bool { return n.Core.Replica.View().Tombstone(n.MountUUID(), "web") != nil }
	for deadline := time.Now().Add(20 * time.Second); !destroyed() && time.Now().Before(deadline); {
		time.Sleep(5 * time.Millisecond)
	}
	if !destroyed() || n.Core.Replica.View().Key(n.MountUUID(), "web") != nil {
		t.Fatal("the key is still there")
	}
	info, err := n.Transit.CreateKey(t.Context(), n.RootCall("transit/keys/web"), ref, wire.KeyCreateRequest{Type: "ed25519"})
	if err != nil || info.Latest != 2 {
		t.Fatalf("the name again: %+v, %v", info.Key, err)
	}
	// The outcome of the destruction is written after its effect shows.
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		if bytes.Count(n.AuditLog(), []byte(`"operation":"transit/keys/destroy"`)) == 2 {
			return
		}
	}
	t.Error("no intent and outcome of the destruction in the log")
}

func TestAShortGracePeriodNeedsSudo(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "transit/keys/*" { capabilities = ["delete"] }`); err != nil {
		t.Fatal(err)
	}
	token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"p"}})
	if err != nil {
		t.Fatal(err)
	}
	del := func(grace time.Duration) error {
		return n.Transit.DeleteKey(t.Context(), n.Call(token.Reveal(), "DELETE", "transit/keys/web"), ref, &grace, 0)
	}
	for _, grace := range []time.Duration{0, transit.DefaultGrace - 1} {
		if err := del(grace); !errors.Is(err, errs.PermissionDenied) {
			t.Errorf("grace %s: %v", grace, err)
		}
	}
	if err := n.Delete(ref, ptrTo(transit.MaxGrace+1)); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a grace period of over a year: %v", err)
	}
	if err := del(transit.DefaultGrace); err != nil {
		t.Fatal(err)
	}
	if err := del(0); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("to destroy a deleted key: %v", err)
	}
	if err := n.Delete(ref, ptrTo(time.Duration(0))); err != nil {
		t.Fatal(err)
	}
	if n.Core.Replica.View().Tombstone(n.MountUUID(), "web") == nil {
		t.Error("not destroyed")
	}
	if _, err := n.Transit.UndeleteKey(t.Context(), n.RootCall("transit/keys/web/undelete"), ref); !errors.Is(err, errs.KeyNotFound) {
		t.Errorf("undelete of a destroyed key: %v", err)
	}
}

func ptrTo[T any](v T) *T { return &v }

func TestTrimErasesOldVersions(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	for range 4 {
		if _, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref); err != nil {
			t.Fatal(err)
		}
	}
	trim := func(to int64) error {
		_, err := n.Transit.TrimKey(t.Context(), n.RootCall("transit/keys/web/trim"), ref, wire.KeyTrimRequest{MinAvailableVersion: wire.IntOf(int(to))})
		return err
	}
	config := func(dec, enc int64) {
		t.Helper()
		if _, err := n.Transit.ConfigKey(t.Context(), n.RootCall("transit/keys/web/config"), ref, wire.KeyConfigRequest{MinDecryptionVersion: wire.IntOf(int(dec)), MinEncryptionVersion: wire.IntOf(int(enc))}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		dec, enc, to int64
		text         string
	}{{1, 0, 0, "missing"}, {1, 0, -1, "missing"}, {3, 0, 3, "min_encryption_version"}, {3, 3, 4, "at most"}, {3, 3, 1 << 40, "at most"}} {
		config(c.dec, c.enc)
		if err := trim(c.to); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("trim to %d: %v", c.to, err)
		}
	}
	for range 2 { // again changes nothing
		if err := trim(3); err != nil {
			t.Fatal(err)
		}
	}
	if err := trim(2); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "never falls") {
		t.Errorf("back to 2: %v", err)
	}
	info, err := n.Transit.ReadKey(n.Call(n.Root, "GET", "transit/keys/web"), ref, transit.VersionRange{})
	if err != nil || info.MinAvailable != 3 || len(info.Versions) != 3 || info.Versions[0].Number != 3 {
		t.Fatalf("%+v, %v", info, err)
	}
	if _, err := n.Transit.ReadKey(n.Call(n.Root, "GET", "transit/keys/web"), ref, transit.VersionRange{Only: 2}); !errors.Is(err, errs.VersionTooOld) {
		t.Errorf("a version that was trimmed: %v", err)
	}
}

func TestAnswersShowABoundedNumberOfVersions(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	c := n.RootCall("transit/keys/web/rotate")
	for range transit.MaxVersions + 4 {
		c = n.RootCall("transit/keys/web/rotate")
		if _, err := n.Transit.RotateKey(t.Context(), c, ref); err != nil {
			t.Fatal(err)
		}
	}
	latest := uint32(transit.MaxVersions + 5)
	if len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "after=0") {
		t.Errorf("warnings of an answer that leaves versions out: %q", c.Warnings)
	}
	for _, want := range []struct {
		name        string
		r           transit.VersionRange
		first, last uint32
		count       int
	}{
		{"the newest", transit.VersionRange{}, latest - transit.NewestVersions + 1, latest, transit.NewestVersions},
		{"more of the newest", transit.VersionRange{Limit: 7}, latest - 6, latest, 7},
		{"one", transit.VersionRange{Only: 3}, 3, 3, 1},
		{"the oldest", transit.VersionRange{After: ptrTo(uint32(0)), Limit: 4}, 1, 4, 4},
		{"the last page", transit.VersionRange{After: ptrTo(latest - 2), Limit: 4}, latest - 1, latest, 2},
		{"after the last", transit.VersionRange{After: ptrTo(latest)}, 0, 0, 0},
		{"after all", transit.VersionRange{After: ptrTo(^uint32(0))}, 0, 0, 0},
	} {
		info, err := n.Transit.ReadKey(n.Call(n.Root, "GET", "transit/keys/web"), ref, want.r)
		if err != nil || len(info.Versions) != want.count {
			t.Errorf("%s: %d versions, %v", want.name, len(info.Versions), err)
			continue
		}
		if n := len(info.Versions); n > 0 && (info.Versions[0].Number != want.first || info.Versions[n-1].Number != want.last) {
			t.Errorf("%s: versions %d to %d", want.name, info.Versions[0].Number, info.Versions[n-1].Number)
		}
	}
	if _, err := n.Transit.ReadKey(n.Call(n.Root, "GET", "transit/keys/web"), ref, transit.VersionRange{Limit: 1001}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a limit of 1001: %v", err)
	}
	if _, err := n.Transit.ReadKey(n.Call(n.Root, "GET", "transit/keys/web"), ref, transit.VersionRange{Only: latest + 1}); !errors.Is(err, errs.VersionTooNew) {
		t.Errorf("a version that is not there yet: %v", err)
	}
}

// That a deleted key is not enabled is found before anything is proposed.
func TestADeletedKeyIsNotEnabled(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	if err := n.Delete(ref, nil); err != nil {
		t.Fatal(err)
	}
	c := n.RootCall("sys/storage/raft/restored/enable")
	if _, err := n.Snapshot.EnableRestored(t.Context(), c, wire.RestoredKey{Name: ref.Name}); !errors.Is(err, errs.KeyDeleted) || errs.IsStale(err) {
		t.Errorf("a deleted key: %v", err)
	}
	if records := n.RecordsOf(c); len(records) != 1 {
		t.Errorf("%d records of a refusal", len(records))
	}
}
