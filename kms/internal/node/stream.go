package node

import (
	"io"

	"github.com/signet-kms/signet/kms/internal/translate"
)

// Stream calls write to send a long response to w, and aborts once Confirm fails. The request must
// already be audited; Stream records only an incomplete response. c is nil for the node's own work.
func (n *Node) Stream(c *Call, w io.Writer, write func(io.Writer) error) error {
	if c == nil {
		return write(w)
	}
	err := write(&confirmedWriter{n, c, w})
	if err == nil {
		return nil
	}
	if refusal := n.Confirm(c); refusal != nil { // prefer Confirm's error, which names the cause, such as errs.Sealed
		err = refusal
	}
	n.Withhold(c, translate.Error(err))
	return err
}

// confirmedWriter confirms the call before each write.
type confirmedWriter struct {
	n *Node
	c *Call
	w io.Writer
}

func (w *confirmedWriter) Write(p []byte) (int, error) {
	if err := w.n.ConfirmWaiting(w.c); err != nil {
		return 0, err
	}
	return w.w.Write(p)
}
