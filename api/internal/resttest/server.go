package resttest

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
)

// RootToken is the root token of a node that [Start] has initialized.
const RootToken = "root"

// Start starts an unsealed development node, and returns a client that has its root token.
func Start(t testing.TB) *Client {
	t.Helper()
	c := StartUninitialized(t)
	seal := c.Server.KMS.Sealing

	request := sealing.InitRequest{Shares: 1, Threshold: 1, RootToken: RootToken}
	result, err := seal.Init(t.Context(), kms.Origin{}, request)
	if err != nil {
		t.Fatalf("initialize the node: %v", err)
	}
	if _, err := seal.Unseal(t.Context(), kms.Origin{}, result.Shares[0].Hex()); err != nil {
		t.Fatalf("unseal the node: %v", err)
	}

	return c.As(RootToken)
}

// ProductionMode is an option for [StartUninitialized] that turns development mode off.
func ProductionMode(cfg *kms.Config) { cfg.Dev = false }

// StartUninitialized starts a development node in a temporary directory, and returns a client without a token.
// The node stops when the test ends.
func StartUninitialized(t testing.TB, options ...func(*kms.Config)) *Client {
	t.Helper()
	dir := t.TempDir()
	cfg := kms.Config{
		Store:   raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true},
		Audit:   audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger:  hclog.NewNullLogger(),
		Version: "0.0.0-test",
		Dev:     true,

		OutboundTimeout: time.Minute, // a busy machine must not end a request that a test holds open
	}
	for _, option := range options {
		option(&cfg)
	}

	service, err := kms.Open(cfg)
	if err != nil {
		t.Fatalf("open the node: %v", err)
	}
	t.Cleanup(func() { _ = service.Close() })

	c := &Client{T: t, AuditDir: cfg.Audit.Dir, address: LoopbackAddr, audit: &auditRecorder{}}
	serverConfig := api.Config{Service: service, Logger: cfg.Logger}

	// Benchmarks and fuzz tests send too many requests to validate each response.
	if _, isTest := t.(*testing.T); !isTest {
		c.Server = api.New(serverConfig)
		return c
	}

	c.Server = newCheckedServer(t, serverConfig)
	return c
}
