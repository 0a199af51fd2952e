package quota

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
)

func TestQuotaPaths(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ path, covered, not string }{
		{"", " transit/sign/web sys/mounts / a", "-"},
		{"*", " transit/sign/web", "-"},
		{"transit", "transit transit/sign/web transit/keys", " transit2/keys tran sys/mounts"},
		{"transit/", "transit transit/sign/web transit/keys", " transit2/keys tran"},
		{"transit/*", "transit/sign/web", " transit transit2/keys"},
		{"transit/sign/web", "transit/sign/web transit/sign/web/sha2-512", "transit/sign/web2 transit/sign transit/verify/web"},
		{"transit/sign/w*", "transit/sign/w transit/sign/web transit/sign/web/sha2-512", "transit/sign transit/sign/x"},
	} {
		q := newQuotaPath(c.path)
		for p := range strings.SplitSeq(c.covered, " ") {
			if !q.covers(p) {
				t.Errorf("%q does not cover %q", c.path, p)
			}
		}
		for p := range strings.SplitSeq(c.not, " ") {
			if c.not != "-" && q.covers(p) {
				t.Errorf("%q covers %q", c.path, p)
			}
		}
	}
}

// Every quota path that passes validation matches some request path. Otherwise a quota could be
// accepted and have no effect.
func FuzzQuotaPath(f *testing.F) {
	for _, s := range []string{"", "*", "transit", "transit/", "transit/sign/*", "/transit", "v1/transit", "a/+/b", "a/../b", "a//b", "a*b", "sys/unseal/", "a b"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, path string) {
		err := checkQuotaPath(path)
		if err != nil {
			if !errors.Is(err, errs.BadRequest) {
				t.Fatalf("%q: %v", path, err)
			}
			return
		}
		q := newQuotaPath(path)
		sample := strings.TrimSuffix(strings.TrimSuffix(path, "*"), "/")
		if !q.covers(sample) && !q.covers(sample+"/x") || !q.covers(sample+"/x") && !strings.HasSuffix(path, "*") {
			t.Fatalf("%q covers neither itself nor its subpaths", path)
		}
		if strings.HasPrefix(path, "/") || strings.HasPrefix(path, "v1/") {
			t.Fatalf("%q can cover no request", path)
		}
	})
}
