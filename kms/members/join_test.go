package members_test

import (
	"context"
	"encoding/base64"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Anyone can ask an empty node to join a cluster, so a hanging join must not block init.
func TestHangingJoinDoesNotBlockInit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := kms.Open(config.Config{
		Store:  raftstore.Options{Dir: filepath.Join(dir, "raft"), NodeID: "n1", Address: "127.0.0.1:1", Listen: "127.0.0.1:0"},
		Audit:  audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test", APIAddr: "http://127.0.0.1:1",
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	word := base64.RawURLEncoding.EncodeToString(make([]byte, 32))
	token := members.JoinTokenPrefix + ".id." + word + "." + word
	refused := errors.New("not admitted")
	join := func(then func()) error {
		return s.Members.Join(t.Context(), node.Origin{Remote: "192.0.2.1"}, token, func(context.Context, *members.AdmitRequest) (*members.AdmitResponse, error) {
			then()
			return nil, refused
		})
	}
	evicted := false
	start := time.Now()
	err = join(func() {
		concurrent := 0
		err := join(func() {
			// On a slow machine, the first join may already be older than JoinEvictAfter. The third
			// join then evicts it instead of failing with errs.Busy.
			err := join(func() { evicted = true })
			if evicted && time.Since(start) < members.JoinEvictAfter || !evicted && !errors.Is(err, errs.Busy) {
				t.Errorf("a third join: %v", err)
			}
			concurrent++
		})
		if !errors.Is(err, refused) || concurrent != 1 {
			t.Errorf("a second join: %v", err)
		}
		initDone := make(chan error, 1)
		go func() {
			_, err := s.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1})
			initDone <- err
		}()
		select {
		case err := <-initDone:
			if err != nil {
				t.Errorf("init: %v", err)
			}
		case <-time.After(poll.Timeout):
			t.Error("init waits for the join")
		}
	})
	if !evicted && !errors.Is(err, refused) {
		t.Errorf("the first join: %v", err)
	}
	if err := join(func() {}); !errors.Is(err, errs.Initialized) {
		t.Errorf("afterwards: %v", err)
	}
}
