package kms_test

import (
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
)

// BenchmarkAuthenticate measures the per-request cost of a token: the MAC check, the hash, the
// lookup and fetching the compiled policies.
func BenchmarkAuthenticate(b *testing.B) {
	s, err := kms.Open(config.Config{
		Store:  raftstore.Options{Dir: b.TempDir(), Dev: true},
		Audit:  audit.Options{Dir: b.TempDir(), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test",
	})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = s.Close() })
	made, err := s.Sealing.Init(b.Context(), node.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1})
	if err == nil {
		_, err = s.Sealing.Unseal(b.Context(), node.Origin{}, made.Shares[0].Hex())
	}
	if err != nil {
		b.Fatal(err)
	}
	begin := func() *node.Call {
		c, err := s.Core.Begin(node.Origin{RequestID: "bench", Method: "POST", Path: "auth/token/create", Remote: "127.0.0.1"})
		if err != nil {
			b.Fatal(err)
		}
		return c
	}
	c := begin()
	if err := s.Core.Authenticate(c, made.RootToken.Reveal()); err != nil {
		b.Fatal(err)
	}
	token, _, err := s.Auth.CreateToken(b.Context(), c, auth.TokenRequest{Policies: []string{"default"}})
	if err != nil {
		b.Fatal(err)
	}
	text := token.Reveal()
	b.ReportAllocs()
	for b.Loop() {
		if err := s.Core.Authenticate(begin(), text); err != nil {
			b.Fatal(err)
		}
	}
}
