package jwttest

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
)

func TestRepeatedAdoptionWarnsAgainstCanceling(t *testing.T) {
	n := newDeviceNode(t)
	n.create()
	n.mustRotate(firstKey)

	_, err := n.rotate(firstKey)
	n.wantError(err, errs.BadTransition, "")
	if !strings.Contains(err.Error(), "never adopt") {
		t.Errorf("the error %q doesn't say that canceling loses the device key", err)
	}
}
