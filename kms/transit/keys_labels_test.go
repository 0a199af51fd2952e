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
	for field, invalid := range map[string][]wire.KeyLabels{
		"description": {{Description: wire.StringOf(long(maxDescription + 1))}},
		"owner":       {{Owner: wire.StringOf(long(maxOwner + 1))}, {Owner: wire.StringOf("a\nb")}},
		"tags": {
			{Tags: &many}, {Tags: &wire.Map{"": "a"}},
			{Tags: &wire.Map{long(maxTagName + 1): ""}}, {Tags: &wire.Map{"a": long(maxTagValue + 1)}},
		},
	} {
		for n, l := range invalid {
			if err := checkLabels(&l); !errors.Is(err, errs.BadRequest) || errs.Field(err) != field {
				t.Errorf("%s %d: got %v in the field %q", field, n, err, errs.Field(err))
			}
		}
	}
}
