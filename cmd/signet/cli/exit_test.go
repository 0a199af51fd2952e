package cli

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client"
)

func TestExitCodes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		err  error
		want int
	}{
		{nil, ExitOK}, {ErrVerdict, ExitNegative}, {ErrSealedShown, ExitSealed},
		{UsageError("x", ""), ExitUsage}, {fmt.Errorf("wrapped: %w", UsageError("x", "y")), ExitUsage},
		{client.ErrBadName, ExitUsage}, {client.ErrBadTLS, ExitUsage},
		{&client.Error{Status: 503, Code: "sealed"}, ExitSealed}, {&client.Error{Status: 403}, ExitError},
		{client.ErrNoToken, ExitError}, {errors.New("x"), ExitError},
	} {
		var stderr bytes.Buffer
		if got := report(&stderr, c.err); got != c.want {
			t.Errorf("%v: got %d, want %d", c.err, got, c.want)
		}
		shown := c.err != nil && !errors.Is(c.err, ErrVerdict) && !errors.Is(c.err, ErrSealedShown)
		if strings.HasPrefix(stderr.String(), "signet: ") != shown {
			t.Errorf("%v: stderr %q", c.err, stderr.String())
		}
	}
}
