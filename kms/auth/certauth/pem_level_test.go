package certauth_test

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/test/harness/testca"
)

// An older node would trust none of the CAs in such a value.
func TestCommentedOutBlockNeedsItsLevel(t *testing.T) {
	t.Parallel()
	c := kmstest.NewNode(t).RootCall("auth/cert/certs/web")
	older := *c.View.State
	older.Membership.Level = stored.Release06Level
	c.View = c.View.WithState(&older)

	ca := testca.Root(t, "ca").PEM()
	if err := keysource.CheckPEM(c, "certificate", "# A note\n"+ca); err != nil {
		t.Errorf("a note: got %v, want no error", err)
	}
	if err := keysource.CheckPEM(c, "certificate", "#"+ca+ca); !errors.Is(err, errs.ClusterLevel) {
		t.Errorf("a commented-out block: got %v, want errs.ClusterLevel", err)
	}
}
