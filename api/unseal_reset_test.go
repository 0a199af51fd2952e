package api

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
)

// An arbitrary client must not be able to keep a node sealed by resetting the unseal progress. Only
// clients that submit a share may reset it.
func TestUnsealResetNeedsShare(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	service, err := kms.Open(kms.Config{
		Store: raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true}, Audit: audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test",
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = service.Close() })
	made, err := service.Sealing.Init(context.Background(), kms.Origin{}, sealing.InitRequest{Shares: 4, Threshold: 3})
	if err != nil {
		t.Fatal(err)
	}
	s := newCheckedServer(t, Config{Service: service, Logger: hclog.NewNullLogger()})
	send := func(remote, body string) (status int, seal wire.SealStatus) {
		t.Helper()
		w := from(s, remote, "PUT", "/v1/sys/unseal", body)
		if w.Code == 200 {
			if err := json.Unmarshal(w.Body.Bytes(), &seal); err != nil {
				t.Fatal(err)
			}
		}
		if w.Code != 200 && strings.Contains(w.Body.String(), made.Shares[2].Hex()) {
			t.Error("a refusal repeats a share")
		}
		return w.Code, seal
	}
	share := func(i int) string { return `"key":"` + made.Shares[i].Hex() + `"` }
	const operator, other, colleague = "192.0.2.1:1", "192.0.2.2:1", "[2001:db8::1]:1"
	want := func(label, remote, body string, status, progress int) (nonce string) {
		t.Helper()
		got, seal := send(remote, body)
		if now := service.Sealing.SealStatus().Progress; got != status || now != progress {
			t.Errorf("%s: %d with progress %d, want %d with %d", label, got, now, status, progress)
		}
		return seal.Nonce
	}
	want("a reset without progress", other, `{"reset":true}`, 200, 0)
	nonce := want("a share", operator, `{`+share(0)+`}`, 200, 1)
	want("a reset by an unrelated client", other, `{"reset":true}`, 403, 1)
	want("a reset with a wrong share", other, `{"reset":true,"key":"00"}`, 400, 1)
	want("a reset with a share and the nonce of another ceremony", other, `{"reset":true,"nonce":"0123",`+share(1)+`}`, 403, 1)
	want("a reset with a share, which becomes the first share", other, `{"reset":true,"nonce":"`+nonce+`",`+share(1)+`}`, 200, 1)
	want("a second share", colleague, `{`+share(2)+`}`, 200, 2)
	want("a reset by a client whose share was discarded", operator, `{"reset":true}`, 403, 2)
	want("a reset from the /64 of a client that submitted a share", "[2001:db8::2]:1", `{"reset":true}`, 200, 0)
	for i, progress := range []int{1, 2, 0} {
		want("a share", operator, `{`+share(i)+`}`, 200, progress)
		if i < 2 {
			want("a reset by an unrelated client", other, `{"reset":true}`, 403, progress)
		}
	}
	if service.Sealing.Sealed() {
		t.Error("the node is sealed after all shares")
	}
}
