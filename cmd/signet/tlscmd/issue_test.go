package tlscmd

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

func TestExpiredCAIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files, _ := filesOf(dir, "ca")
	ca, _ := newTemplate(day)
	ca.IsCA, ca.NotAfter = true, time.Now().Add(-time.Minute)
	if err := issue(files, ca, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := readCA(&cli.Env{}, dir); err == nil || !strings.Contains(err.Error(), "expired at") {
		t.Error(err)
	}
}
