package node

import (
	"io"

	"github.com/signet-kms/signet/kms/internal/translate"
)

// Stream sends a long response, which the write callback produces. Before each chunk it calls
// Confirm, and aborts the response if that check fails.
//
// The request must already be audited. Stream adds an audit record only if the response is cut
// short. A nil Call means that the node itself started the operation, and skips the checks.
func (n *Node) Stream(c *Call, w io.Writer, write func(io.Writer) error) error {
	if c == nil {
		return write(w)
	}
	err := write(&confirmedWriter{n, c, w})
	if err == nil {
		return nil
	}

	// If Confirm fails too, its error names the cause, such as errs.Sealed.
	if refusal := n.Confirm(c); refusal != nil {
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
