package audit

import (
	"strconv"
	"time"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// Limits on the records that are buffered in memory while the log is unavailable.
const (
	maxLate      = 10_000
	maxLateBytes = 16 << 20
)

// lateRecord is a record that could not be written. It is kept in memory until the log recovers.
type lateRecord struct {
	body []byte
	at   time.Time
}

// appendLate writes records or, if the log is unavailable, buffers them until the log recovers. The
// callback encodes the records for buffering. The result is false if they were dropped.
func (j *journal) appendLate(p *pack, late func() [][]byte) bool {
	at := j.now()
	for j.append(p, nil, 0) != nil {
		bodies := late()
		j.mu.Lock()
		if j.refusal() != nil {
			defer j.mu.Unlock()
			return j.bufferLate(bodies, at)
		}
		j.mu.Unlock() // the log has just recovered; retry
	}
	return true
}

// bufferLate buffers late records. It counts them all as lost if the buffer is full or the log
// cannot recover. The caller must hold mu.
func (j *journal) bufferLate(bodies [][]byte, at time.Time) bool {
	size := j.lateBytes
	for _, body := range bodies {
		size += len(body)
	}
	if j.dead || j.closed != nil || len(j.late)+len(bodies) > maxLate || size > maxLateBytes {
		j.lateLost += int64(len(bodies))
		return false
	}
	for _, body := range bodies {
		j.late = append(j.late, lateRecord{body: body, at: at})
	}
	j.lateBytes = size
	return true
}

// recover tries to return a failed log to service. In one group commit, it writes the buffered late
// records and the number of requests refused during the outage. Concurrent appends wait for that
// commit, and fail if it fails. Log.Err keeps reporting the original error until the commit
// succeeds.
func (j *journal) recover() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.err == nil || !j.tryAcquire() {
		return
	}
	j.mu.Unlock()
	err := j.file.heal()
	if err != nil {
		j.file.noteAppended(err)
	}
	j.mu.Lock()
	if err == nil && j.stalled() {
		err = ErrStalled
	}
	if err != nil || j.dead {
		j.fail(err)
		j.release(nil)
		return
	}
	// No records are waiting to be committed here. New appends are refused while j.err is set, and
	// earlier appends had already failed by the time tryAcquire succeeded.
	j.recovering, j.err = j.err, nil
	queued := j.queueBacklog()
	b, n := j.takePending()
	if j.write(b, n) == nil {
		j.dropBacklog(queued)
	} else {
		j.failedAt = queued.since
	}
	j.recovering = nil
	j.release(b)
	j.wakeHousekeeper()
}

// backlog holds the records and counts that a recovery must write.
type backlog struct {
	late          []lateRecord
	bytes         int
	refused, lost int64
	since         time.Time
}

// queueBacklog queues the backlog for the next group commit. The backlog keeps counting toward its
// limits until dropBacklog, because more can arrive if that commit stalls. The caller must hold mu.
func (j *journal) queueBacklog() backlog {
	d := backlog{late: j.late, bytes: j.lateBytes, refused: j.refused, lost: j.lateLost, since: j.failedAt}
	for _, r := range d.late {
		j.addLine(r.body, r.at)
	}
	notice := &Record{
		Type: TypeNode, Operation: "audit/resumed", Outcome: OutcomeOK, Count: d.refused,
		Detail: "requests refused while the audit log was unavailable",
		Fields: map[string]string{"since": d.since.UTC().Format(time.RFC3339Nano)},
	}
	if j.recovering != nil {
		notice.Fields["reason"] = j.recovering.Error()
	}
	if len(d.late) > 0 {
		notice.Fields["late_records"] = strconv.Itoa(len(d.late))
	}
	if d.lost > 0 {
		notice.Fields["late_records_lost"] = strconv.FormatInt(d.lost, 10)
	}
	if j.withheld.From != 0 {
		notice.Fields["unacknowledged"] = j.withheld.String()
	}
	j.addLine(jsonl.AppendBody(nil, notice, j.node), j.now())
	return d
}

// dropBacklog forgets a backlog that has been written. The caller must hold mu.
func (j *journal) dropBacklog(d backlog) {
	j.late = append([]lateRecord(nil), j.late[len(d.late):]...)
	j.lateBytes -= d.bytes
	j.refused -= d.refused
	j.lateLost -= d.lost
	j.withheld = Span{}
}

// inspect checks the file of an idle log. It detects a file that was moved or changed, or that is
// old enough to rotate.
func (j *journal) inspect() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.err != nil || !j.tryAcquire() {
		return
	}
	_ = j.write(nil, 0) // writing no records still checks the file, and stores any error in j.err
	j.release(nil)
}

// flush syncs records that were written without fdatasync. Any failure is fatal, because those
// records were already acknowledged.
func (j *journal) flush() {
	j.flushing.Lock()
	defer j.flushing.Unlock()
	j.mu.Lock()
	due, written := j.stats.Unsynced, j.end
	dead := j.dead
	j.mu.Unlock()
	if due == 0 || dead {
		return
	}
	err := j.file.flush(written)
	j.mu.Lock()
	defer j.mu.Unlock()
	if err != nil {
		j.fail(err)
		return
	}
	j.stats.Unsynced -= due
	j.stats.Syncs++
}
