package node

import (
	"io"

	"github.com/signet-kms/signet/kms/internal/translate"
)

// Stream calls write to send a long response to w. Before each chunk it checks with Confirm that
// the response may still be sent, and aborts if not. The request must already be audited; Stream
// adds an audit record only if the response is cut short. If the node itself started the operation,
// c is nil and Stream only calls write.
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

// confirmedWriter calls Node.Confirm before each write, and fails if the response may no longer be
// sent.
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
