package witness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

const (
	addCheckpoint = "/add-checkpoint"
	timeout       = 10 * time.Second
	maxAnswer     = 16 << 10 // bytes of the header, and of the body
	maxTime       = 1 << 37  // of a cosignature, in Unix seconds; JSON has no year after 9999
)

// Refusals of a witness.
var (
	ErrUnregistered = errors.New("the witness does not know this log") // its origin (404), or its key (403)
	ErrInconsistent = errors.New("the witness rejected the consistency proof")
)

// Conflict is the answer of a witness that holds another size than the one that the proof starts from.
type Conflict struct{ Size int64 }

func (c *Conflict) Error() string {
	return fmt.Sprintf("the witness has a checkpoint of size %d", c.Size)
}

// Cosignature is a verified cosignature (c2sp.org/tlog-cosignature).
type Cosignature struct {
	Line []byte // to append to the signed checkpoint
	Time time.Time
}

// AddCheckpoint submits a signed checkpoint, with the consistency proof from the size that the witness
// is thought to hold. After an error other than *Conflict, ErrUnregistered and ErrInconsistent, the
// witness may have taken the checkpoint. No error has the URL's path.
func (w Witness) AddCheckpoint(ctx context.Context, old int64, proof tlog.TreeProof, signed []byte) (Cosignature, error) {
	request := fmt.Appendf(nil, "old %d\n", old)
	for _, h := range proof {
		request = fmt.Appendf(request, "%s\n", h)
	}
	status, body, err := w.post(ctx, slices.Concat(request, []byte("\n"), signed))
	if err != nil {
		return Cosignature{}, err
	}
	size, noSize := strconv.ParseUint(strings.TrimSpace(string(body)), 10, 62)
	switch {
	case status == http.StatusOK:
		return w.Verify(signed, body)
	case status == http.StatusConflict && noSize == nil:
		err = &Conflict{int64(size)}
	case status == http.StatusUnprocessableEntity && old > 0: // nothing contradicts the empty tree
		err = ErrInconsistent
	case status == http.StatusNotFound || status == http.StatusForbidden:
		err = fmt.Errorf("%w (status %d)", ErrUnregistered, status)
	case status/100 == 3:
		err = fmt.Errorf("the witness responded with a redirect (status %d), "+
			"which is not followed; set its url to the final address", status)
	default:
		err = fmt.Errorf("the witness responded with status %d: %.100q", status, bytes.TrimSpace(body))
	}
	return Cosignature{}, err
}

// post opens a connection for each request. There is one every few seconds at most, and so a new CA
// file takes effect without a reload.
func (w Witness) post(ctx context.Context, request []byte) (status int, body []byte, err error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true, TLSHandshakeTimeout: timeout, MaxResponseHeaderBytes: maxAnswer}
	if transport.TLSClientConfig, err = w.loadTLS(); err != nil {
		return 0, nil, err
	}
	defer transport.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.endpoint, bytes.NewReader(request))
	if err != nil {
		return 0, nil, errors.New("the witness's URL is not valid")
	}
	resp, err := transport.RoundTrip(req) // unlike a Client, it follows no redirect
	if err == nil {
		defer resp.Body.Close()
		body, err = io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return 0, nil, errors.New("the witness did not respond in time")
	case err != nil:
		return 0, nil, fmt.Errorf("the witness cannot be reached: %.300s", strings.ToValidUTF8(err.Error(), "?"))
	case len(body) > maxAnswer && resp.StatusCode == http.StatusOK:
		return 0, nil, fmt.Errorf("the witness's response is longer than %d KiB; check that its url points to a witness", maxAnswer>>10)
	}
	return resp.StatusCode, body, nil
}

// Verify returns the witness's cosignature of a signed checkpoint from among lines of signatures.
// Those of other keys are dropped.
func (w Witness) Verify(signed, lines []byte) (Cosignature, error) {
	n, err := note.Open(slices.Concat(signed, bytes.TrimSpace(lines), []byte("\n")), note.VerifierList(w.verifier))
	if _, other := errors.AsType[*note.UnverifiedNoteError](err); other {
		return Cosignature{}, errors.New("the witness's response has no cosignature by the configured key; ask its operator for the current key")
	}
	// A blank line among the lines would let the witness choose what text it has signed.
	if text, _, _ := bytes.Cut(signed, []byte("\n\n")); err != nil || n.Text != string(text)+"\n" {
		return Cosignature{}, errors.New("the witness's response contains no valid cosignature of the checkpoint")
	}
	sig := n.Sigs[0]
	at, err := torchwood.CosignatureTimestamp(sig)
	if err != nil || at > maxTime {
		return Cosignature{}, errors.New("the witness's cosignature has an invalid timestamp")
	}
	return Cosignature{fmt.Appendf(nil, "— %s %s\n", sig.Name, sig.Base64), time.Unix(at, 0).UTC()}, nil
}
