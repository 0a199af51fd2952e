package audit

import (
	"errors"
	"fmt"
)

// Close writes pending records, syncs the log and unlocks the directory. Appends in progress
// complete; later ones fail with ErrClosed. The error describes any records that could not be
// written. A second Close does nothing.
func (l *Log) Close() error {
	l.archive.stop()
	if !l.housekeeper.stop() {
		return nil
	}
	defer func() { l.closed <- struct{}{} }() // unlike closing the channel, this waits for the watchdog
	return l.journal.close()
}

// close rejects new appends, waits for those in progress and closes the file. The caller must stop
// the housekeeper goroutine first.
func (j *journal) close() error {
	j.mu.Lock()
	j.closed = &unavailable{reason: ErrClosed}
	for j.writing {
		j.idle.Wait()
	}
	failed, late, lost, refused := j.err, len(j.late), j.lateLost, j.refused
	j.mu.Unlock()
	var errs []error
	if failed != nil {
		errs = append(errs, fmt.Errorf("%w; %d late records and the count of %d rejected requests were not written", failed, int64(late)+lost, refused))
	}
	if !isFatal(failed) {
		errs = append(errs, j.file.finish())
	}
	return errors.Join(append(errs, j.file.close())...)
}
