package ceremony_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/ceremony"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/test/harness/poll"
)

// path is the request path of all calls. Only policies depend on it.
const path = "sys/ceremony"

// fixture is an unsealed node with three shares and a threshold of two. When the test ends, neither
// of its logs may hold a tracked secret.
type fixture struct {
	*kmstest.Node
	shares  []string // from the initialization
	secrets []string
	last    *node.Call // the latest call from holder or as
}

func newFixture(t *testing.T, seals ...seal.Wrapper) *fixture {
	t.Helper()
	f := &fixture{Node: &kmstest.Node{T: t, Dir: t.TempDir()}}
	log, err := os.Create(filepath.Join(f.Dir, "server.log"))
	f.Succeeds(err)
	f.Service, err = kms.Open(kms.Config{
		Store:  raftstore.Options{Dir: filepath.Join(f.Dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(f.Dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Trace}), Version: "0.0.0-test", Seals: seals,
	})
	f.Succeeds(err)
	t.Cleanup(func() {
		f.Succeeds(errors.Join(f.Close(), log.Close()))
		logs := f.serverLog() + string(f.AuditLog())
		for _, secret := range f.secrets {
			if strings.Contains(logs, secret) {
				t.Errorf("a log holds the secret %q", secret)
			}
		}
	})
	made, err := f.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{Shares: 3, Threshold: 2, Recovery: len(seals) > 0})
	f.Succeeds(err)
	f.Root = f.track(made.Response.RootToken)[0]
	f.shares = f.track(slices.Concat(made.Response.Keys, made.Response.RecoveryKeys)...)
	f.track(made.Response.KeysBase64...)
	f.unseal(f.shares[:2])
	return f
}

// track reveals secrets, and registers them for the search of the logs.
func (f *fixture) track(secrets ...wire.Secret) (texts []string) {
	for _, s := range secrets {
		if s.Reveal() != "" {
			texts = append(texts, s.Reveal())
		}
	}
	f.secrets = append(f.secrets, texts...)
	return texts
}

func (f *fixture) serverLog() string {
	content, err := os.ReadFile(filepath.Join(f.Dir, "server.log"))
	f.Succeeds(err)
	return string(content)
}

func (f *fixture) await(label string, done func() bool) {
	f.T.Helper()
	poll.Eventually(f.T, label, done)
}

func (f *fixture) unseal(shares []string) {
	f.T.Helper()
	for _, share := range shares {
		f.Succeeds(errOf(f.Sealing.Unseal(f.T.Context(), node.Origin{}, share)))
	}
	if f.Sealing.Sealed() {
		f.T.Fatal("the shares did not unseal the node")
	}
}

// reseal seals the node and unseals it with the given shares.
func (f *fixture) reseal(shares []string) {
	f.T.Helper()
	f.Succeeds(f.Sealing.Seal(f.RootCall("sys/seal")))
	f.unseal(shares)
}

// holder starts a call without a token.
func (f *fixture) holder() *node.Call {
	f.T.Helper()
	f.last = f.Begin("PUT", path, "127.0.0.1")
	ceremony.AllowWithoutToken(f.last)
	return f.last
}

func (f *fixture) as(token string) *node.Call {
	f.T.Helper()
	f.last = f.Call(token, "PUT", path)
	return f.last
}

// withoutAuditLog begins a call, makes the audit log unwritable, and expects the step to fail.
func (f *fixture) withoutAuditLog(step func(*node.Call) error) {
	f.T.Helper()
	c, dir := f.holder(), filepath.Join(f.Dir, "audit")
	f.Succeeds(os.Rename(dir, dir+".gone"))
	err := step(c)
	f.Succeeds(os.Rename(dir+".gone", dir))
	f.wantError(err, errs.AuditUnavailable, "")
	f.await("the audit log recovers", func() bool { return f.Core.Audit.Err() == nil })
}

func (f *fixture) wantError(err, want error, text string) {
	f.T.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		f.T.Errorf("got %v, want %s with %q", err, errs.Code(want), text)
	}
}

// wantRecord checks the last audit record of the latest call. fields holds name, value pairs.
func (f *fixture) wantRecord(operation string, fields ...string) {
	f.T.Helper()
	records := f.RecordsOf(f.last)
	if len(records) == 0 {
		f.T.Fatalf("%s has no audit record", operation)
	}
	r := records[len(records)-1]
	ok := r.Operation == operation && r.Outcome == audit.OutcomeOK && r.Remote == "127.0.0.1" && (r.Accessor == "") == (f.last.Token == nil)
	for pair := range slices.Chunk(fields, 2) {
		ok = ok && r.Fields[pair[0]] == pair[1]
	}
	if strings.HasSuffix(operation, "/finish") {
		ok = ok && records[0].Type == audit.TypeIntent
	}
	if !ok {
		f.T.Errorf("want %s with %q, got %+v", operation, fields, records)
	}
}

func (f *fixture) wantGeneration(want uint32) {
	f.T.Helper()
	if got := f.Core.Machine.SharesRecord().Generation; got != want {
		f.T.Fatalf("the shares are of generation %d, want %d", got, want)
	}
}

func errOf[T any](_ T, err error) error { return err }

func shareOf(key, nonce string) wire.CeremonyShare {
	return wire.CeremonyShare{Key: wire.SecretOf(key), Nonce: nonce}
}

func cancelOf(key, nonce string) wire.CeremonyCancel {
	return wire.CeremonyCancel{Key: wire.SecretOf(key), Nonce: nonce}
}
