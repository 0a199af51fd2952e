package kms

import (
	"strconv"

	"github.com/signet-kms/signet/kms/internal/gate"
)

// clientLeft is asked before each item of a batch that writes nothing. Nobody will read
// the results of the rest when the client hung up; the record says how many were done.
// Error: ErrClientLeft.
func (c *Call) clientLeft(a *gate.Admission, done int) error {
	if c.Client == nil || c.Client.Err() == nil {
		return nil
	}
	a.Note("items_done", strconv.Itoa(done))
	return ErrClientLeft
}
