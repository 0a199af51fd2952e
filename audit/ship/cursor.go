package ship

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"strconv"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/atomicfile"
)

// savePeriod spaces the syncs of a cursor, which share a disk with the log. A crash repeats at most
// this much delivery.
const savePeriod = 5 * time.Second

// mark is a position in the log.
type mark struct {
	seq uint64
	sum string // digest of the line, to notice a replaced log; noSum if the line was not read
}

const noSum = "-"

func markOf(e *audit.Entry) mark {
	sum := sha256.Sum256(e.Line)
	return mark{e.Record.Seq, hex.EncodeToString(sum[:16])}
}

var errDamagedCursor = errors.New("the file that stores the sink's position in the audit log is damaged")

func cursorName(sink string) string { return "sink-" + sink + ".cursor" }

// encode returns the content of a cursor file: seq, digest and a checksum of both.
func (m mark) encode() string {
	text := fmt.Sprintf("%d %s", m.seq, m.sum)
	return fmt.Sprintf("%s %08x\n", text, crc32.ChecksumIEEE([]byte(text)))
}

func readCursor(dir fs.FS, sink string) (m mark, err error) {
	f, err := dir.Open(cursorName(sink))
	if err != nil {
		return mark{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, 256))
	if err != nil {
		return mark{}, err
	}
	if _, err := fmt.Sscanf(string(text), "%d %s", &m.seq, &m.sum); err != nil || m.encode() != string(text) {
		return mark{}, errDamagedCursor
	}
	return m, nil
}

// writeCursor replaces a cursor atomically. The directory is not synced: an older cursor only
// repeats records.
func writeCursor(dir *os.Root, sink string, m mark) error {
	return atomicfile.WriteIn(dir, cursorName(sink), []byte(m.encode()))
}

// Holds returns the function for audit.Options.HeldBy, or nil if no sink has Hold. It reads the
// cursor files, so it also works while no Shipper runs. A sink without a valid cursor holds
// everything.
func Holds(dir string, sinks []Sink) func(last uint64) []string {
	var holding []Sink
	for _, s := range sinks {
		if s.Hold {
			holding = append(holding, s)
		}
	}
	if holding == nil {
		return nil
	}
	return func(last uint64) (names []string) {
		for _, s := range holding {
			if m, _ := readCursor(os.DirFS(dir), s.Name); m.seq < last && s.FirstSeq <= last {
				names = append(names, s.Name)
			}
		}
		return names
	}
}

// save writes the cursor if it has moved. Delivery continues if that fails, as on a full disk.
func (w *worker) save() {
	if w.confirmed == w.saved || w.Transient {
		return
	}
	w.savedAt = time.Now()
	if err := writeCursor(w.shipper.dir, w.Name, w.confirmed); err != nil {
		w.failures.Add(1)
		w.warn("could not save an audit sink's position; it will resend some records after a restart", err)
		return
	}
	w.saved = w.confirmed
}

// restore sets the starting position. Without a trustworthy cursor that is the oldest record.
func (w *worker) restore(ctx context.Context) error {
	if w.Transient {
		w.confirmed, w.restored = mark{max(w.FirstSeq, 1) - 1, noSum}, true
		w.rewind()
		return nil
	}
	m, problem, err := w.checkCursor(ctx)
	if err != nil {
		return err
	}
	if problem == "" {
		w.saved = m
	} else {
		oldest, err := w.shipper.log.NewReader(1).Next(ctx)
		if err != nil && err != io.EOF {
			return err
		}
		if m = (mark{0, noSum}); oldest.Hole != nil && oldest.Hole.Cause == audit.HolePruned {
			m.seq = oldest.Hole.To
		}
	}
	if m.seq+1 < w.FirstSeq {
		if last := w.shipper.log.Committed(); w.FirstSeq > last+1 {
			return fmt.Errorf("first_seq is %d, but this node's log ends at %d", w.FirstSeq, last)
		}
		m, problem = mark{w.FirstSeq - 1, noSum}, "first_seq"
	}
	if problem != "" {
		w.logger.Warn("an audit sink has no usable saved position, so it may resend records", "reason", problem, "from_seq", m.seq+1)
		w.shipper.log.AppendLate(&audit.Record{
			Type: audit.TypeNode, Operation: opStart, Outcome: audit.OutcomeOK,
			Fields: map[string]string{"sink": w.Name, "reason": problem, "from": strconv.FormatUint(m.seq+1, 10)},
		})
	}
	w.confirmed, w.restored = m, true
	w.rewind()
	w.save()
	return nil
}

// checkCursor reads the cursor and compares it with the log. problem is "" if it can be used.
func (w *worker) checkCursor(ctx context.Context) (m mark, problem string, err error) {
	m, err = readCursor(w.shipper.dir.FS(), w.Name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return m, "new", nil
	case errors.Is(err, errDamagedCursor):
		return m, "damaged", nil
	case err != nil:
		return m, "", err
	case m.seq > w.shipper.log.Committed():
		return m, "ahead", nil
	case m.sum == noSum:
		return m, "", nil
	}
	e, err := w.shipper.log.NewReader(m.seq).Next(ctx)
	if err == nil && e.Hole == nil && markOf(&e) != m {
		problem = "other_log"
	}
	return m, problem, err
}
