package ship

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

func TestASinkThatBlocksWhileIdleShowsItsLag(t *testing.T) {
	f := setup(t, audit.Options{})
	now := time.Now()
	f.o.Audit.Now = func() time.Time { return now }
	f.prepare(Sink{Kind: File, Target: filepath.Join(t.TempDir(), "copy.log")})
	must(t, f.drive())

	// The worker takes no further step, as if it were waiting for a hung volume.
	now = now.Add(time.Minute)
	equal(t, f.lagSeconds(), 0)

	f.add(1, "orders")
	equal(t, f.lagSeconds(), 60)
}
