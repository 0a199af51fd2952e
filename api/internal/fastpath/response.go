package fastpath

import (
	"net/http"
	"net/textproto"
	"slices"
	"strconv"
	"strings"
	"time"
)

// response is the http.ResponseWriter that a connection reuses for each of its requests. A small
// response leaves in one write.
type response struct {
	c      *conn
	header http.Header
	names  []string // scratch space for sorting the header
	date   []byte   // the Date line for the second in dated
	dated  int64

	out     []byte // the part of the response that is not yet sent
	status  int    // 0 until WriteHeader is called
	length  int64  // the declared length of the body, or -1
	written int64  // bytes of the body so far
	last    bool   // the connection must be closed after this response
	err     error  // the first failed write
}

// begin prepares for the next response.
func (w *response) begin(now time.Time) {
	w.status, w.length, w.written = 0, -1, 0
	if now.Unix() != w.dated {
		w.dated = now.Unix()
		w.date = append(now.UTC().AppendFormat(append(w.date[:0], "Date: "...), http.TimeFormat), "\r\n"...)
	}
}

// Header implements http.ResponseWriter.
func (w *response) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter, for final statuses other than 304.
func (w *response) WriteHeader(status int) {
	if w.status != 0 {
		return
	}
	if w.status = status; status == http.StatusNoContent {
		w.length = 0
		delete(w.header, "Content-Length")
	} else if declared := w.header["Content-Length"]; declared != nil {
		n, err := strconv.ParseUint(strings.Join(declared, ","), 10, 63)
		if w.length = int64(n); err != nil {
			w.length = -1
			delete(w.header, "Content-Length")
		}
	}
	if w.last = w.header["Connection"] != nil || w.c.state.Load() == stopping; w.last {
		w.header["Connection"] = []string{"close"}
	}
	w.out = strconv.AppendInt(append(w.out, "HTTP/1.1 "...), int64(status), 10)
	w.out = append(append(append(w.out, ' '), http.StatusText(status)...), "\r\n"...)
	w.appendFields()
	if w.out = append(w.out, w.date...); w.length >= 0 {
		w.out = append(w.out, "\r\n"...)
	}
}

// appendFields appends the header in the order of its names. As in net/http, line ends in a value
// become spaces.
func (w *response) appendFields() {
	w.names = w.names[:0]
	for name := range w.header {
		w.names = append(w.names, name)
	}
	slices.Sort(w.names)
	for _, name := range w.names {
		for _, value := range w.header[name] {
			if !inValue.all(value) {
				value = lineEnds.Replace(value)
			}
			w.out = append(append(append(append(w.out, name...), ": "...), textproto.TrimString(value)...), "\r\n"...)
		}
	}
}

var lineEnds = strings.NewReplacer("\r", " ", "\n", " ")

// Write implements http.ResponseWriter.
func (w *response) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	if w.length >= 0 && w.written+int64(len(p)) > w.length {
		return 0, http.ErrContentLength
	}
	w.written += int64(len(p))
	if w.length < 0 || len(w.out)+len(p) <= bufferSize {
		w.out = append(w.out, p...)
	} else {
		w.flush()
		w.send(p)
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(p), nil
}

// finish sends the rest of the response. It reports whether the connection can be reused.
func (w *response) finish() bool {
	w.WriteHeader(http.StatusOK)
	if w.length < 0 {
		w.length = w.written
		w.out = slices.Insert(w.out, len(w.out)-int(w.written), []byte("Content-Length: "+strconv.FormatInt(w.length, 10)+"\r\n\r\n")...)
	}
	w.flush()
	return w.err == nil && w.written == w.length && !w.last
}

func (w *response) flush() {
	w.send(w.out)
	clear(w.out)
	w.out = w.out[:0]
}

func (w *response) send(p []byte) {
	if w.err == nil && len(p) > 0 {
		_, w.err = w.c.raw.Write(p)
	}
}

// wipe drops all that is left of the response, which may hold plaintext.
func (w *response) wipe() {
	clear(w.header)
	clear(w.out)
	if w.out = w.out[:0]; cap(w.out) > 2*bufferSize {
		w.out = nil
	}
}

// SetWriteDeadline is for http.ResponseController.
func (w *response) SetWriteDeadline(t time.Time) error {
	w.c.renewed = time.Time{}
	return w.c.raw.SetWriteDeadline(t)
}

// SetReadDeadline is for http.ResponseController. There is nothing to limit, as the request has arrived.
func (w *response) SetReadDeadline(time.Time) error { return nil }
