package node

import (
	"strconv"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
)

// ClientLeft checks whether the client has disconnected. If so, it adds done, the number of
// finished items, to the audit record and returns errs.ClientLeft. Call it before each item of a
// read-only batch.
func (c *Call) ClientLeft(a *gate.Admission, done int) error {
	if c.Client == nil || c.Client.Err() == nil {
		return nil
	}
	a.Note("items_done", strconv.Itoa(done))
	return errs.ClientLeft
}
