package api

import (
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// streamIdleTimeout is how long a streaming upload or download may stall.
const streamIdleTimeout = 30 * time.Second

const mediaBackup = "application/gzip"

// saveSnapshot streams a backup as it is produced. The length is not known in advance, so a failure
// aborts the response to show that the backup is incomplete.
func saveSnapshot(rq *request) error {
	b, err := rq.s.kms.Snapshot.Backup(rq.context(), rq.call)
	if err != nil {
		return err
	}
	h := rq.w.Header()
	if warning := b.Warning(); warning != "" {
		h.Set(wire.HeaderWarning, warning)
	}
	h.Set("Content-Type", mediaBackup)
	h.Set("Content-Disposition", "attachment; filename="+strconv.Quote(b.Name()))
	if err := b.Write(&idleTimeoutWriter{w: rq.w, control: http.NewResponseController(rq.w)}); err != nil {
		rq.s.log.Warn("snapshot download did not complete", "request_id", rq.origin.RequestID, "error", err)
		rq.abort()
	}
	return nil
}

// saveTombstones streams a tombstones file. The file ends with a marker line, so the client can
// detect an incomplete download.
func saveTombstones(rq *request) error {
	t, err := rq.s.kms.Snapshot.Tombstones(rq.context(), rq.call)
	if err != nil {
		return err
	}
	h := rq.w.Header()
	h.Set("Content-Type", "application/jsonl")
	h.Set("Content-Disposition", "attachment; filename="+strconv.Quote(t.Name()))
	if err := t.Write(&idleTimeoutWriter{w: rq.w, control: http.NewResponseController(rq.w)}); err != nil {
		rq.s.log.Warn("tombstones download did not complete", "request_id", rq.origin.RequestID, "error", err)
		rq.abort()
	}
	return nil
}

// idleTimeoutWriter extends the write deadline before each write.
type idleTimeoutWriter struct {
	w       io.Writer
	control *http.ResponseController
}

func (p *idleTimeoutWriter) Write(b []byte) (int, error) {
	_ = p.control.SetWriteDeadline(time.Now().Add(streamIdleTimeout)) // on error the old deadline stays
	return p.w.Write(b)
}

// idleTimeoutReader extends the read deadline before each read.
type idleTimeoutReader struct {
	r       io.Reader
	control *http.ResponseController
}

func (p *idleTimeoutReader) Read(b []byte) (int, error) {
	_ = p.control.SetReadDeadline(time.Now().Add(streamIdleTimeout)) // on error the old deadline stays
	n, err := p.r.Read(b)
	switch {
	case err == nil:
	case errors.Is(err, io.EOF):
		// Clear the deadline. After the body ends, net/http keeps reading from the connection, and
		// it would treat a timeout as a client disconnect.
		_ = p.control.SetReadDeadline(time.Time{})
	default:
		err = errBodyBroken
	}
	return n, err
}

func (rq *request) streamedBody() io.Reader {
	return &idleTimeoutReader{r: rq.r.Body, control: http.NewResponseController(rq.w)}
}

func verifySnapshot(rq *request) error {
	r, err := rq.s.kms.Snapshot.VerifyBackup(rq.call, rq.streamedBody())
	// The server's write timeout may have passed during verification, so set a new deadline for the
	// response.
	_ = http.NewResponseController(rq.w).SetWriteDeadline(time.Now().Add(streamIdleTimeout))
	if err != nil {
		rq.abandonBody()
		return err
	}
	rq.reply(r)
	return nil
}
