//go:build linux || darwin

package transit

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

func TestLabelLimits(t *testing.T) {
	t.Parallel()
	long, many := func(n int) string { return strings.Repeat("x ", n)[:n] }, wire.Map{}
	for i := range maxTags + 1 {
		many[strconv.Itoa(i)] = ""
	}
	largest := wire.KeyLabels{Description: wire.StringOf(long(maxDescription)), Owner: wire.StringOf(long(maxOwner)), Tags: &wire.Map{long(maxTagName): long(maxTagValue)}}
	if err := checkLabels(&largest); err != nil {
		t.Error(err)
	}
	for n, l := range []wire.KeyLabels{
		{Description: wire.StringOf(long(maxDescription + 1))}, {Owner: wire.StringOf(long(maxOwner + 1))}, {Owner: wire.StringOf("a\nb")},
		{Tags: &many}, {Tags: &wire.Map{"": "a"}}, {Tags: &wire.Map{long(maxTagName + 1): ""}}, {Tags: &wire.Map{"a": long(maxTagValue + 1)}},
	} {
		if err := checkLabels(&l); !errors.Is(err, errs.BadRequest) {
			t.Errorf("labels %d: got %v", n, err)
		}
	}
}
