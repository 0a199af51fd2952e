package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/raftstore"
)

func TestInitOfAClientThatHalfCloses(t *testing.T) {
	t.Parallel()
	service, err := kms.Open(kms.Config{
		Store:  raftstore.Options{Dir: t.TempDir(), Dev: true},
		Audit:  audit.Options{Dir: t.TempDir(), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer service.Close()
	s := newCheckedServer(t, Config{Service: service, Logger: hclog.NewNullLogger()})
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // as net/http does when the client closes its sending side (HTTP/1) or resets the stream (HTTP/2)
	for _, c := range []struct{ version, status int }{{2, http.StatusServiceUnavailable}, {1, http.StatusOK}} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, "PUT", "/v1/sys/init", strings.NewReader("{}"))
		r.ProtoMajor = c.version
		if s.ServeHTTP(w, r); w.Code != c.status || service.Core.Replica.Initialized() != (c.status == http.StatusOK) {
			t.Errorf("HTTP/%d: status %d, initialized %t", c.version, w.Code, service.Core.Replica.Initialized())
		}
	}
}
