package rest

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
)

// A node can stop serving between two attempts at one request. The caller is known from the first attempt, so the
// failure must not get an anonymous record, which would be written late and might be merged with others.
func TestRetryThatCannotStartIsRecordedWithItsCaller(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newServerIn(t, dir)
	r := httptest.NewRequest(http.MethodGet, "/v1/stale", nil)
	r.Header.Set(wire.HeaderToken, rootToken)
	rq := &Request{Server: s, HTTP: r, Origin: kms.Origin{RequestID: "retried", Method: r.Method, Path: "stale"}}
	rq.Route = &Route{Auth: ByToken, Handler: Direct(func(*Request) error { return errs.Stale(errs.KeyNotFound) })}
	if err := s.attempt(rq); !errs.IsStale(err) {
		t.Fatalf("the first attempt: %v", err)
	}
	s.KMS.Core.Replica.Sealing.Store(true)
	err := s.attempt(rq)
	s.KMS.Core.Replica.Sealing.Store(false)
	if !errors.Is(err, errs.Sealed) {
		t.Fatalf("the second attempt: %v", err)
	}

	var callers []string
	_, err = audit.Verify(filepath.Join(dir, "audit"), nil, func(_ []byte, rec audit.Parsed) error {
		if rec.RequestID == "retried" {
			callers = append(callers, rec.DisplayName)
		}
		return nil
	})
	if err != nil || len(callers) != 1 || callers[0] != "root" {
		t.Errorf("the request is recorded with the callers %q (%v)", callers, err)
	}
}
