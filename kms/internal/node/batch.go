package node

import (
	"strconv"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
)

// ClientLeft is asked before each item of a batch that writes nothing. Nobody will read
// the results of the rest when the client hung up; the record says how many were done.
// Error: errs.ClientLeft.
func (c *Call) ClientLeft(a *gate.Admission, done int) error {
	if c.Client == nil || c.Client.Err() == nil {
		return nil
	}
	a.Note("items_done", strconv.Itoa(done))
	return errs.ClientLeft
}
