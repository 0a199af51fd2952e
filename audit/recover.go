package audit

import (
	"strconv"
	"time"
)

// Limits on the late records buffered while the log is unavailable.
const (
	maxLate      = 10_000
	maxLateBytes = 16 << 20
)

// lateRecord is a record that waits for the log to recover.
type lateRecord struct {
	body []byte
	at   time.Time
}

// appendLate commits the record in p. If the log is failing, it calls late to encode the record as
// a late record, and buffers the result until recovery. It returns false if the record was dropped.
func (j *journal) appendLate(p *pack, late func() []byte) bool {
	at := j.now()
	for j.append(p, nil, 0) != nil {
		body := late()
		j.mu.Lock()
		if j.refusal() != nil {
			defer j.mu.Unlock()
			return j.bufferLate(lateRecord{body: body, at: at})
		}
		j.mu.Unlock() // the log has just recovered; retry
	}
	return true
}

// bufferLate buffers a late record. It counts the record as lost if the buffer is full or the log
// cannot recover. The caller must hold mu.
func (j *journal) bufferLate(r lateRecord) bool {
	if j.dead || j.closed != nil || len(j.late) >= maxLate || j.lateBytes+len(r.body) > maxLateBytes {
		j.lateLost++
		return false
	}
	j.late = append(j.late, r)
	j.lateBytes += len(r.body)
	return true
}

// recover tries to return a failed log to service. It commits an ordinary group containing the late
// records and a count of refused requests. Concurrent appends queue behind that group and fail if
// it fails. Until it succeeds, j.recovering makes Err keep reporting the failure.
func (j *journal) recover() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.err == nil || !j.tryAcquire() {
		return
	}
	j.mu.Unlock()
	err := j.file.heal()
	j.mu.Lock()
	if err != nil || j.dead {
		j.fail(err)
		j.release(nil)
		return
	}
	// The pending group is empty here. No appender can join it while j.err is set. Those that
	// joined earlier were refused before tryAcquire could succeed.
	j.recovering, j.err = j.err, nil
	queued := j.queueBacklog()
	b, n := j.takePending()
	if _, err := j.write(b, n, nil); err != nil {
		j.restore(queued)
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

// queueBacklog moves the backlog into the pending group. The caller must hold mu.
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
	j.addLine(appendBody(nil, notice, j.node), j.now())
	j.late, j.lateBytes, j.refused, j.lateLost = nil, 0, 0, 0
	return d
}

// restore puts back a backlog that could not be written. The caller must hold mu.
func (j *journal) restore(d backlog) {
	j.late = append(d.late, j.late...)
	j.lateBytes += d.bytes
	j.refused += d.refused
	j.lateLost += d.lost
	j.failedAt = d.since
}

// inspect checks whether an idle log's file was moved, was changed or is old enough to rotate.
func (j *journal) inspect() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.err != nil || !j.tryAcquire() {
		return
	}
	_, _ = j.write(nil, 0, nil) // any error is stored in j.err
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
	begin := time.Now()
	err := j.file.flush(written)
	took := time.Since(begin)
	j.mu.Lock()
	defer j.mu.Unlock()
	if err != nil {
		j.fail(err)
		return
	}
	j.stats.Unsynced -= due
	j.stats.Syncs++
	j.stats.LastSync = took
}
