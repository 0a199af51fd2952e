//go:build linux || darwin

package server

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/members"
)

// If retry_join is configured, a join request can make the node contact only the addresses listed
// there.
func TestJoinUsesOnlyRetryJoinAddresses(t *testing.T) {
	t.Parallel()
	var called atomic.Int64
	server := func() string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			called.Add(1)
			w.WriteHeader(http.StatusBadRequest)
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	configured, other := server(), server()
	c := &config.Config{Raft: &config.Raft{RetryJoin: []config.RetryJoin{{LeaderAPIAddr: configured + "/"}}}}
	if _, err := admitter(c)(t.Context(), other, "", &members.AdmitRequest{}); !errors.Is(err, errs.BadRequest) || called.Load() != 0 {
		t.Errorf("another address: %v, called %d times", err, called.Load())
	}
	if _, err := admitter(c)(t.Context(), configured, "", &members.AdmitRequest{}); err == nil || called.Load() == 0 {
		t.Errorf("the configured address: %v, called %d times", err, called.Load())
	}
}

func TestJoinAdviceFitsTheFailure(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		err                  error
		cluster, token, init bool
	}{
		{errTokenFile, false, true, true},
		{errTokenFile, true, true, false},
		{errs.InvalidCredentials, true, true, false},
		{errs.BadRequest, true, false, false}, // as while a predecessor has not been silent for long enough
	} {
		var peer members.PeerStatus
		peer.Initialized = c.cluster
		if got := withTokenAdvice(c.err, peer, "n2").Error(); strings.Contains(got, "join-token n2") != c.token || strings.Contains(got, "operator init") != c.init {
			t.Errorf("%+v: %s", c, got)
		}
		if got := errs.Subcode(withTokenAdvice(c.err, peer, "n2")); (got == wire.SubcodeNoCluster) != c.init {
			t.Errorf("%+v: the subcode is %q", c, got)
		}
	}
}
