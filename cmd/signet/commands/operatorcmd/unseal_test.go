package operatorcmd

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// A share is sent again while the node cannot judge it, whatever the node's words, and for a bounded time.
func TestUntilJudged(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		code  wire.Code
		wait  time.Duration
		asked int
	}{{wire.NoLeader, time.Hour, 3}, {wire.NoLeader, -1, 1}, {wire.NotInitialized, time.Hour, 1}, {wire.ShareGeneration, time.Hour, 1}} {
		asked, refusal := 0, &client.Error{Code: row.code}
		_, err := untilJudged(t.Context(), row.wait, wire.SecretOf("share"), func(context.Context, client.Secret) (bool, error) {
			if asked++; asked < 3 {
				return false, refusal
			}
			return true, nil
		})
		if asked != row.asked || errors.Is(err, refusal) != (asked < 3) {
			t.Errorf("%s for %v: %v after %d requests", row.code, row.wait, err, asked)
		}
	}
}
