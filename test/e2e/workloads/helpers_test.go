//go:build slow

package workloads

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
)

type object = map[string]any

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// want checks the status of a response, and that its errors contain text.
func want(t *testing.T, r apitest.Reply, status int, text string) apitest.Reply {
	t.Helper()
	if r.Status != status || !strings.Contains(r.Errors(), text) {
		t.Fatalf("want %d %q, got %s", status, text, r)
	}
	return r
}

// recordOf returns the first audit record of a request, which may follow its response.
func recordOf(t *testing.T, n *apitest.Node, r apitest.Reply) audit.Parsed {
	t.Helper()
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(20 * time.Millisecond) {
		all, err := n.Audit()
		must(t, err)
		if i := slices.IndexFunc(all, func(p audit.Parsed) bool { return p.RequestID == r.RequestID() }); i >= 0 {
			return all[i]
		}
	}
	t.Fatalf("no record of %s", r)
	return audit.Parsed{}
}

// wantCause checks the audit record of a refused login.
func wantCause(t *testing.T, n *apitest.Node, r apitest.Reply, cause, detail string) {
	t.Helper()
	if fields := recordOf(t, n, r).Fields; fields["cause"] != cause || !strings.Contains(fields["detail"], detail) {
		t.Errorf("the record has %v, want %s with %q", fields, cause, detail)
	}
}
