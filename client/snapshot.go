package client

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// maxSnapshotList is the maximum size in bytes of a snapshot's checksum file.
const maxSnapshotList = 64 << 10

// Snapshot streams an encrypted backup of the cluster to w. The unseal shares decrypt the backup.
// The call requires read on sys/storage/raft/snapshot. It is limited only by ctx, not by
// [Config.Timeout].
//
// If the response is truncated or fails its checksums, Snapshot returns an error and the data
// written to w must be discarded.
func (r Raft) Snapshot(ctx context.Context, w io.Writer) error {
	cl := call{method: http.MethodGet, path: raftPath + "snapshot"}
	resp, err := r.c.openStream(ctx, cl, nil)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	out := &errWriter{w: w}
	if err := checkSnapshot(io.TeeReader(resp.Body, out)); err != nil {
		switch {
		case out.err != nil:
			return out.err
		case ctx.Err() != nil:
			return ctx.Err()
		}
		return cl.badResponse("the snapshot is incomplete or damaged: " + err.Error())
	}
	return nil
}

// Tombstones streams a tombstone file to w. The file lists destroyed keys and key versions, blocked
// applications and revoked JWTs, so that a disaster-recovery restore from an older backup does not
// make them usable again. The file contains no secrets. The call requires read and sudo on
// sys/storage/raft/tombstones.
//
// If the response is truncated, Tombstones returns an error and the data written to w must be
// discarded.
func (r Raft) Tombstones(ctx context.Context, w io.Writer) error {
	cl := call{method: http.MethodGet, path: raftPath + "tombstones"}
	resp, err := r.c.openStream(ctx, cl, nil)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	out, end := &errWriter{w: w}, &tailWriter{}
	_, err = io.Copy(io.MultiWriter(out, end), resp.Body)
	switch {
	case out.err != nil:
		return out.err
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil || !end.lastLineHasPrefix(`{"lines":`):
		return cl.badResponse("the tombstones file is incomplete")
	}
	return nil
}

// tailWriter keeps the last 4 KiB written to it.
type tailWriter struct{ buf []byte }

func (l *tailWriter) Write(p []byte) (int, error) {
	l.buf = append(l.buf, p...)
	l.buf = append(l.buf[:0], l.buf[max(0, len(l.buf)-4096):]...)
	return len(p), nil
}

// lastLineHasPrefix reports whether the last line is complete and begins with prefix.
func (l *tailWriter) lastLineHasPrefix(prefix string) bool {
	text, whole := bytes.CutSuffix(l.buf, []byte("\n"))
	return whole && bytes.HasPrefix(text[bytes.LastIndexByte(text, '\n')+1:], []byte(prefix))
}

// VerifySnapshot has the server decrypt and check a backup without restoring it. It requires update
// and sudo on sys/storage/raft/snapshot-verify. The call can fail over to other nodes only if body
// is an io.Seeker. A backup that is damaged or belongs to another cluster fails with the code
// [wire.BadSnapshot].
func (r Raft) VerifySnapshot(ctx context.Context, body io.Reader) (wire.SnapshotReport, error) {
	var env wire.Envelope[*wire.SnapshotReport]
	cl := call{method: http.MethodPost, path: raftPath + "snapshot-verify"}
	if err := r.c.upload(ctx, cl, body, &env); err != nil {
		return wire.SnapshotReport{}, err
	}
	r.c.warnAll(env.Warnings, env.WarningSubcodes...)
	if env.Data == nil {
		return wire.SnapshotReport{}, cl.badResponse("missing data")
	}
	return *env.Data, nil
}

// RestoreOptions configures [Raft.Restore].
type RestoreOptions struct {
	DryRun bool // if true, report the changes without making them
	Force  bool // if true, accept a backup taken before the cluster's last restore
}

// Restore restores one of this cluster's own backups. Missing records are recreated and definitions
// such as policies return to their state in the backup, but anything destroyed or revoked since
// then stays that way. Credentials created since the backup are revoked, except the caller's.
//
// The call requires update and sudo on sys/storage/raft/snapshot. With o.Force, it requires them on
// sys/storage/raft/snapshot-force instead.
//
// The call can fail over to other nodes only if body is an io.Seeker. Nothing changes until the
// server has received the whole body, so a failure during the upload does not match
// [ErrOutcomeUnknown]. A backup that this cluster cannot restore fails with the code
// [wire.BadSnapshot].
func (r Raft) Restore(ctx context.Context, body io.Reader, o RestoreOptions) (wire.SnapshotRestore, error) {
	cl := call{method: http.MethodPost, path: raftPath + "snapshot", mutates: !o.DryRun}
	if o.Force {
		cl.path += "-force"
	}
	if o.DryRun {
		cl.query = url.Values{"dry_run": {"true"}}
	}
	var env wire.Envelope[*wire.SnapshotRestore]
	if err := r.c.upload(ctx, cl, body, &env); err != nil {
		return wire.SnapshotRestore{}, err
	}
	r.c.warnAll(env.Warnings, env.WarningSubcodes...)
	if env.Data == nil {
		return wire.SnapshotRestore{}, cl.badResponse("missing data")
	}
	return *env.Data, nil
}

// SnapshotStatus returns the number of completed restores and the progress of any current one.
func (r Raft) SnapshotStatus(ctx context.Context) (wire.SnapshotStatus, error) {
	return fetch[wire.SnapshotStatus](ctx, r.c, call{method: http.MethodGet, path: raftPath + "snapshot-status"})
}

// ScheduledSnapshots returns the scheduled backups of all nodes, the recent failures, and the time
// of the next attempt.
func (r Raft) ScheduledSnapshots(ctx context.Context) (wire.ScheduledSnapshots, error) {
	return fetch[wire.ScheduledSnapshots](ctx, r.c, call{method: http.MethodGet, path: raftPath + "snapshots"})
}

// upload streams a request body and decodes the response.
func (c *Client) upload(ctx context.Context, cl call, body io.Reader, out any) error {
	resp, err := c.openStream(ctx, cl, body)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	content, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil {
		return &NetworkError{Method: cl.method, Path: cl.path, Address: "the server", Err: withoutURL(err), mayHaveHappened: cl.mutates}
	}
	return cl.decode(&response{status: resp.StatusCode, body: content}, out)
}

// openStream makes a call with a streamed request or response body, and returns a successful
// response as soon as its headers arrive. It tries each address at most once, moving on only if a
// node is unreachable or not serving.
func (c *Client) openStream(ctx context.Context, cl call, body io.Reader) (resp *http.Response, err error) {
	seeker, canSeek := body.(io.Seeker)
	var start int64
	if canSeek {
		start, err = seeker.Seek(0, io.SeekCurrent)
		canSeek = err == nil // an *os.File may be a pipe
	}
	cl.bodyReadOnce = body != nil && !canSeek

	rewind := func() (err error) {
		if canSeek {
			_, err = seeker.Seek(start, io.SeekStart)
		}
		return err
	}
	err = c.withToken(ctx, cl, func(token Secret) (err error) {
		resp, err = c.openStreamWith(ctx, cl, token, body, rewind)
		return err
	})
	return resp, err
}

// openStreamWith makes the attempts of openStream that use one token. It calls rewind before each attempt.
func (c *Client) openStreamWith(
	ctx context.Context, cl call, token Secret, body io.Reader, rewind func() error,
) (*http.Response, error) {
	tried := make([]bool, len(c.nodes.all))
	idemKey := cl.idempotencyKey(ctx)
	for at := c.nodes.pick(tried, cl.mutates, true); ; {
		if err := rewind(); err != nil {
			return nil, err
		}
		tried[at] = true
		base := c.nodes.all[at].base
		sent := &sentBody{r: body}
		resp, reached, err := c.openStreamAt(ctx, cl, base, token, idemKey, sent)
		if err == nil {
			c.nodes.markHealthy(at)
			c.warnAll(resp.Header.Values(wire.HeaderWarning))
			reportRequestID(ctx, &response{requestID: resp.Header.Get(wire.HeaderRequestID)})
			return resp, nil
		}
		serverErr := (*Error)(nil)
		if !errors.As(err, &serverErr) {
			err = &NetworkError{Method: cl.method, Path: cl.path, Address: base.String(), Err: err, mayHaveHappened: cl.mutates && reached && sent.all.Load()}
		}
		tryNext := serverErr != nil && (serverErr.Code.NothingHappened() || serverErr.Code == wire.Sealed) || serverErr == nil && !reached
		if at = c.nodes.pick(tried, cl.mutates, false); at < 0 || cl.bodyReadOnce || !tryNext || ctx.Err() != nil {
			return nil, err
		}
	}
}

// sentBody tracks whether a request body was sent in full. The server never acts on a partial one.
type sentBody struct {
	r   io.Reader // request body, or nil if there is none
	all atomic.Bool
}

func (b *sentBody) Read(p []byte) (int, error) {
	n, err := b.r.Read(p)
	if err == io.EOF {
		b.all.Store(true)
	}
	return n, err
}

func (c *Client) openStreamAt(ctx context.Context, cl call, base *url.URL, token Secret, idemKey string, sent *sentBody) (*http.Response, bool, error) {
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	target := *base
	target.Path, target.RawQuery = "/v1/"+cl.path, cl.query.Encode()
	var body io.Reader
	if sent.r != nil {
		body = io.NopCloser(sent) // keep net/http from closing the caller's reader
	}
	req, err := http.NewRequestWithContext(ctx, cl.method, target.String(), body)
	if err != nil {
		return nil, false, err
	}
	req.Header.Set("User-Agent", "signet-client")
	req.Header.Set(wire.HeaderRequest, "true")
	req.Header.Set(wire.HeaderToken, token.Reveal())
	if idemKey != "" {
		req.Header.Set(wire.HeaderIdempotencyKey, idemKey)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/gzip")
		req.Header.Set("Expect", "100-continue") // lets the server reject the request before the upload
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, connected.Load(), withoutURL(err)
	}
	if resp.StatusCode < 300 {
		return resp, true, nil
	}
	defer func() { _ = resp.Body.Close() }()
	content, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err != nil {
		return nil, true, withoutURL(err)
	}
	if resp.StatusCode < 400 {
		return nil, true, fmt.Errorf("%w: the server sent a redirect (status %d), "+
			"and this client doesn't follow redirects", ErrBadAnswer, resp.StatusCode)
	}
	return nil, true, cl.responseError(&response{status: resp.StatusCode, retryAfter: retryAfter(resp.Header, time.Now()), body: content})
}

// errWriter records errors from w, to distinguish them from network errors.
type errWriter struct {
	w   io.Writer
	err error
}

func (k *errWriter) Write(p []byte) (int, error) {
	n, err := k.w.Write(p)
	if err != nil {
		k.err = err
	}
	return n, err
}

// checkSnapshot reads a whole snapshot and verifies its files against its checksums. This detects
// corruption; only the cluster can verify authenticity.
func checkSnapshot(r io.Reader) error {
	z, err := gzip.NewReader(r)
	if err != nil {
		return err
	}
	var sums strings.Builder
	var listed []byte
	sealed := false
	for archive := tar.NewReader(z); ; {
		h, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		switch h.Name {
		case "SHA256SUMS":
			listed, err = io.ReadAll(io.LimitReader(archive, maxSnapshotList))
		case "SHA256SUMS.sealed":
			var n int64
			n, err = io.Copy(io.Discard, archive)
			sealed = n > 0
		default:
			sum := sha256.New()
			_, err = io.Copy(sum, archive)
			fmt.Fprintf(&sums, "%s  %s\n", hex.EncodeToString(sum.Sum(nil)), h.Name)
		}
		if err != nil {
			return err
		}
	}
	if _, err := io.Copy(io.Discard, z); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, r); err != nil { // read to EOF to detect a truncated response
		return err
	}
	if !sealed || !bytes.Equal(listed, []byte(sums.String())) {
		return errors.New("its files do not match its checksums")
	}
	return nil
}
