package audit

import (
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Log is an open audit log. Its methods may be called concurrently.
type Log struct {
	journal     *journal
	now         func() time.Time
	logger      hclog.Logger
	key         atomic.Pointer[hashKey] // the key for Hash; nil while the node is sealed
	flood       flood
	counts      counts
	packs       sync.Pool // holds *pack
	housekeeper housekeeper
	closed      chan struct{} // stops the watchdog
	archive     *archiver
	found       uint64       // see Found
	free        atomic.Int64 // free disk space in bytes, as last measured
	observer    atomic.Pointer[func(*Record)]
}

// Observe sets a function that sees each record that Append has committed, and each one given to
// AppendLate or Refuse, even if Refuse only counts it. The function runs on the caller's goroutine.
// It must be quick, and must neither change nor retain the record.
func (l *Log) Observe(see func(*Record)) { l.observer.Store(&see) }

func (l *Log) observe(recs ...*Record) {
	if see := l.observer.Load(); see != nil {
		for _, r := range recs {
			(*see)(r)
		}
	}
}

// Open opens or creates the log in o.Dir, checks its tail and resumes after the last record. A torn
// last line, which was never acknowledged, is truncated and reported. Every Open is recorded as
// "audit/open".
//
// It returns ErrLocked, a file system error, or a *CorruptError for the first bad record. A corrupt
// file is left untouched. On a full disk Open succeeds, but Err reports that the log is
// unavailable.
func Open(o Options) (*Log, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	f, torn, err := openFile(o)
	if errors.Is(err, errSize) { // the file changed size while it was read, as logrotate's copytruncate can cause, so try once more
		f, torn, err = openFile(o)
	}
	if err != nil {
		return nil, err
	}
	j := &journal{
		file: f, sync: o.Durability == DurabilitySync, now: o.Now, node: o.Node,
		wake: make(chan struct{}, 1), fatal: make(chan error, 1),
		end: f.end, began: f.began,
	}
	j.idle.L = &j.mu
	l := &Log{journal: j, now: o.Now, logger: o.Logger, found: max(f.end.seq, f.skipTo)}
	l.archive = newArchiver(l, f)
	f.archive = l.archive
	l.flood.init()
	l.housekeeper.init(l.now())
	l.packs.New = func() any { return new(pack) }
	if torn > 0 {
		l.logger.Warn("removed an incomplete, unacknowledged record from the end of the audit log", "path", f.path, "bytes", torn)
	}
	l.measure()
	f.copying = j.noteProgress
	l.closed = make(chan struct{})
	go l.runWatchdog()
	go l.runHousekeeper()
	l.AppendLate(openRecord(o.Durability, torn))
	l.archive.start()
	return l, nil
}

// openRecord is the first record after every Open.
func openRecord(d Durability, torn int64) *Record {
	r := &Record{
		Type: TypeNode, Operation: "audit/open", Outcome: OutcomeOK,
		Fields: map[string]string{"durability": string(d)},
	}
	if torn > 0 {
		r.Detail = "a torn last line was cut off; it was never acknowledged"
		r.Fields["torn_bytes"] = strconv.FormatInt(torn, 10)
	}
	return r
}

// Append commits the records consecutively in one group and sets their Seq, Time and Node. It
// returns nil only once they have the configured Durability. Every error wraps ErrUnavailable; the
// caller must then treat the records as unwritten and withhold the operation's result. Append
// retains no reference to the records. If the disk hangs, Append fails with ErrStalled.
func (l *Log) Append(recs ...*Record) error {
	if len(recs) == 0 {
		return l.Err()
	}
	p := l.pack(recs...)
	err := l.journal.append(p, recs, 1)
	l.releasePack(p)
	if err != nil {
		for _, r := range recs {
			r.Seq = 0
		}
		return err
	}
	l.observe(recs...)
	return nil
}

// AppendLate records an operation that must work even while the log is failing (seal, unseal,
// health). Like Append, it waits for the write. If the write fails, it buffers the record until the
// log recovers. The record is then written with "late":true and the time of this call.
//
// The record is lost if the buffer is full (10,000 records or 16 MiB) or the log has failed
// permanently. AppendLate then counts the loss, reports it in the server log and returns false.
//
// Any chunks directly follow the record, as searches require, or are lost with it.
func (l *Log) AppendLate(rec *Record, chunks ...*Record) (kept bool) {
	recs := append([]*Record{rec}, chunks...)
	l.observe(recs...)
	p := l.pack(recs...)
	kept = l.journal.appendLate(p, func() (bodies [][]byte) {
		for _, rec := range recs {
			r := *rec
			r.Late = true
			bodies = append(bodies, l.appendBody(nil, &r))
		}
		return bodies
	})
	l.releasePack(p)
	if !kept {
		l.logger.Error("an audit record is lost", "operation", rec.Operation, "request_id", rec.RequestID)
	}
	return kept
}

// Rotate starts a new segment, unless the active segment contains only its header. It returns the
// first seq of the segment that is active afterwards. Rotating does not cause appends to fail.
// Errors wrap ErrUnavailable; call Err to learn whether the log still works.
func (l *Log) Rotate(reason Reason) (first uint64, err error) { return l.journal.rotate(reason) }

// Err returns nil while the log works, and otherwise an error wrapping ErrUnavailable. The message
// contains no paths, so sys/health can show it.
func (l *Log) Err() error {
	j := l.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.err == nil && j.recovering != nil {
		return j.recovering
	}
	return j.refusal()
}

// Fatal returns a channel that receives at most one error, when a disk failure leaves the log's
// state unknown. Every later Append fails and the process must exit.
func (l *Log) Fatal() <-chan error { return l.journal.fatal }

// pack holds the encoded records of one Append call. Their sequence numbers and timestamps are
// added later.
type pack struct {
	buf  []byte
	ends []int // end offset of each record in buf
}

func (p *pack) body(i int) []byte {
	start := 0
	if i > 0 {
		start = p.ends[i-1]
	}
	return p.buf[start:p.ends[i]]
}

// pack encodes records into a pooled buffer. Return it with releasePack.
func (l *Log) pack(recs ...*Record) *pack {
	p := l.packs.Get().(*pack)
	p.buf, p.ends = p.buf[:0], p.ends[:0]
	for _, r := range recs {
		p.buf = l.appendBody(p.buf, r)
		p.ends = append(p.ends, len(p.buf))
	}
	return p
}

func (l *Log) releasePack(p *pack) {
	if cap(p.buf) <= 2*MaxRecord {
		l.packs.Put(p)
	}
}
