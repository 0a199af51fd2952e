package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

// TombstonesFormat is the format name in a tombstones file. TombstonesVersion is incremented for
// every format change that older builds cannot read.
//
// The file consists of JSON lines: metadata, the seal record, one line per tombstone, and a
// trailer. The trailer holds the number of tombstones and a SHA-256 of all earlier lines. The
// barrier seals that hash. The file contains no secrets.
const (
	TombstonesFormat  = "signet-tombstones"
	TombstonesVersion = 1
)

// maxRecordLine is the maximum length in bytes of every line except the seal record.
const maxRecordLine = 64 << 10

// TombstonesMeta is the metadata on the first line of a tombstones file.
type TombstonesMeta struct {
	Format       string    `json:"format"`
	Version      int       `json:"format_version"`
	ClusterID    string    `json:"cluster_id"`
	ClusterEpoch uint64    `json:"cluster_epoch"` // epoch of the cluster's member list
	Generation   uint64    `json:"generation"`    // number of restores before the file was written
	Index        uint64    `json:"index"`         // index of the last log entry that the file reflects
	CommandEpoch uint64    `json:"command_epoch"`
	CommandSeq   uint64    `json:"command_seq"`
	Term         uint64    `json:"term"` // version of the barrier key that encrypts the checksum on the last line
	Time         time.Time `json:"time"` // the state machine's clock, in UTC
	Node         string    `json:"node"` // node that wrote the file
	Software     string    `json:"software"`
}

// ErrTombstones is wrapped by every error about a malformed tombstones file.
var ErrTombstones = errors.New("not a valid tombstones file")

func tombstonesError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrTombstones, fmt.Sprintf(format, args...))
}

// TombstonesContent is the input to WriteTombstones.
type TombstonesContent struct {
	Meta TombstonesMeta
	Seal []byte // encoded seal record; must not contain a newline
	// Each calls fn with every record, as one line without the newline.
	Each func(fn func(line []byte) error) error
	// Sign authenticates the file. It encrypts sum, the SHA-256 of all lines but the last, with the
	// barrier.
	Sign func(sum []byte) ([]byte, error)
}

// lastLine is the trailer of a tombstones file.
type lastLine struct {
	Lines int    `json:"lines"` // number of records
	Seal  []byte `json:"seal"`
}

// WriteTombstones streams a tombstones file to w. If w, Each or Sign fails, it returns that error
// and the partial output is invalid.
func WriteTombstones(w io.Writer, c *TombstonesContent) error {
	c.Meta.Format, c.Meta.Version = TombstonesFormat, TombstonesVersion
	meta, err := json.Marshal(&c.Meta)
	if err != nil {
		return err
	}
	if _, err := parseTombstonesMeta(meta); err != nil {
		return err
	}
	sum := sha256.New()
	out := bufio.NewWriterSize(w, 64<<10)
	both := io.MultiWriter(out, sum)
	line := func(b []byte) error {
		if _, err := both.Write(b); err != nil {
			return err
		}
		_, err := both.Write([]byte("\n"))
		return err
	}
	if err := errors.Join(line(meta), line(c.Seal)); err != nil {
		return err
	}
	last := lastLine{}
	if err := c.Each(func(b []byte) error { last.Lines++; return line(b) }); err != nil {
		return err
	}
	if last.Seal, err = c.Sign(sum.Sum(nil)); err != nil {
		return err
	}
	end, err := json.Marshal(&last)
	if err != nil {
		return err
	}
	if err := line(end); err != nil {
		return err
	}
	return out.Flush()
}

func parseTombstonesMeta(b []byte) (*TombstonesMeta, error) {
	m := new(TombstonesMeta)
	if err := json.Unmarshal(b, m); err != nil || m.Format != TombstonesFormat {
		return nil, tombstonesError("it has no valid format identifier")
	}
	if m.Version != TombstonesVersion {
		return nil, tombstonesError("its format is version %d, but this release of Signet reads only version %d",
			m.Version, TombstonesVersion)
	}
	if again, err := json.Marshal(m); err != nil || !bytes.Equal(again, b) {
		return nil, tombstonesError("its first line was edited or reformatted; use the file as it was saved")
	}
	if m.ClusterID == "" || m.Index == 0 || m.Term == 0 {
		return nil, tombstonesError("its first line is incomplete")
	}
	return m, nil
}

// Tombstones holds everything in a tombstones file except the records. The caller must use the
// encryption barrier to check that the Signed field is the sealed form of Sum.
type Tombstones struct {
	Meta   *TombstonesMeta
	Seal   []byte // encoded seal record
	Sum    []byte // SHA-256 of all lines except the last
	Signed []byte
	Lines  int
}

// ReadTombstones reads a whole tombstones file and calls fn for every record. The caller must not
// act on the records until it has authenticated the returned Tombstones with the barrier.
//
// Read errors from r are returned unchanged. All other errors wrap ErrTombstones. If fn fails, the
// error includes fn's message.
func ReadTombstones(r io.Reader, fn func(line []byte) error) (*Tombstones, error) {
	from := &source{r: r}
	in := &lines{r: bufio.NewReaderSize(from, 64<<10), from: from}
	if head, _ := in.r.Peek(sniffSize); identify(head) != "" && !bytes.HasPrefix(head, []byte(tombstonesStart)) {
		return nil, tombstonesError("%s", withIdentity("it has no valid format identifier", head))
	}
	sum := sha256.New()
	count := func(b []byte) {
		sum.Write(b)
		sum.Write([]byte("\n"))
	}
	b, err := in.next(maxRecordLine)
	if err != nil {
		return nil, err
	}
	t := &Tombstones{}
	if t.Meta, err = parseTombstonesMeta(b); err != nil {
		return nil, err
	}
	count(b)
	if b, err = in.next(maxSeal); err != nil {
		return nil, err
	}
	count(b)
	t.Seal = bytes.Clone(b)
	for {
		b, err := in.next(maxRecordLine)
		if err != nil {
			return nil, err
		}
		if bytes.HasPrefix(b, []byte(`{"lines":`)) {
			t.Sum = sum.Sum(nil)
			return t, t.expectEOF(in, b)
		}
		t.Lines++
		if err := fn(b); err != nil {
			return nil, tombstonesError("line %d: %v", t.Lines+2, err)
		}
		count(b)
	}
}

// expectEOF validates the last line, b, and rejects trailing data.
func (t *Tombstones) expectEOF(in *lines, b []byte) error {
	var last lastLine
	if err := json.Unmarshal(b, &last); err != nil {
		return tombstonesError("its last line is damaged")
	}
	if again, err := json.Marshal(&last); err != nil || !bytes.Equal(again, b) {
		return tombstonesError("its last line was edited or reformatted; use the file as it was saved")
	}
	if last.Lines != t.Lines {
		return tombstonesError("it has %d records, but its last line says that it should have %d", t.Lines, last.Lines)
	}
	t.Signed = last.Seal
	switch _, err := in.r.ReadByte(); {
	case err == nil:
		return tombstonesError("it has trailing data")
	case in.from.err != nil:
		return in.from.err
	}
	return nil
}

// lines reads lines of bounded length.
type lines struct {
	r    *bufio.Reader
	from *source
	buf  []byte
}

// next returns a line without its newline. The slice is valid until the next call.
func (l *lines) next(limit int) ([]byte, error) {
	l.buf = l.buf[:0]
	for {
		part, err := l.r.ReadSlice('\n')
		l.buf = append(l.buf, part...)
		switch {
		case len(l.buf) > limit+1:
			return nil, tombstonesError("a line is too long: the limit is %d bytes", limit)
		case err == nil:
			return l.buf[:len(l.buf)-1], nil
		case errors.Is(err, bufio.ErrBufferFull):
		case l.from.err != nil:
			return nil, l.from.err
		default:
			return nil, tombstonesError("the file is truncated")
		}
	}
}
