package node

import (
	"strconv"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
)

// smallBatch is the largest batch whose items are treated like single requests: only expensive ones wait for the CPU.
const smallBatch = 4

// NextItem must be called before each item of a read-only batch, whose size is in a.Record.Items. It is like
// [Call.PaceBatch], but also stops the batch if the client has disconnected. If it fails, it notes in the audit
// record how many items were finished.
func (c *Call) NextItem(a *gate.Admission, done int) error {
	var err error
	if c.Client != nil && c.Client.Err() != nil {
		err = errs.ClientLeft
	} else {
		err = c.PaceBatch(a.Record.Items)
	}

	if err != nil {
		a.Note("items_done", strconv.Itoa(done))
	}
	return err
}

// PaceBatch makes a batch of the given size take turns at the CPU. Call it before each item, and defer
// [Call.ReleaseCPU]. Errors: errs.Busy, errs.ClientLeft.
func (c *Call) PaceBatch(size int) error {
	if size <= smallBatch {
		return nil
	}
	return c.CPU().Continue()
}
