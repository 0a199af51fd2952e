package node

import (
	"errors"
	"io"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// Stream has write write an answer that may take hours to w, and breaks it off when the
// caller may not have it any more. Its record is durable before; that it did not leave
// whole is recorded here. c is nil for the node itself.
func (n *Node) Stream(c *Call, w io.Writer, write func(io.Writer) error) error {
	if c == nil {
		return write(w)
	}
	err := write(&confirmedWriter{n, c, w})
	if err == nil {
		return nil
	}
	if refusal := n.Confirm(c); refusal != nil { // such as errs.Sealed, where write found no key
		err = refusal
	}
	n.Withhold(c, translate.Error(err))
	return err
}

// confirmedWriter lets each part of an answer leave only while all of it might.
type confirmedWriter struct {
	s *Node
	c *Call
	w io.Writer
}

func (w *confirmedWriter) Write(p []byte) (int, error) {
	if err := w.s.ConfirmRest(w.c); err != nil {
		return 0, err
	}
	return w.w.Write(p)
}

// leaselessAnswer is how long an answer on its way waits for its node to have a lease again.
const leaselessAnswer = 15 * time.Second

// ConfirmRest is Confirm for the rest of an answer of which a part has left. It waits for a
// lease: an election is no reason to ask for a long answer again.
func (n *Node) ConfirmRest(c *Call) error {
	for patience := time.Now().Add(leaselessAnswer); ; {
		err := n.Confirm(c)
		if !errors.Is(err, errs.NoLease) && !errors.Is(err, errs.NoLeader) || time.Now().After(patience) || n.Replica.Closing.Load() {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}
