package audit

import (
	"errors"
	"fmt"
)

var (
	// ErrUnavailable is wrapped, along with the cause, by every Append error. Nothing was recorded,
	// so the caller must not return the operation's result.
	ErrUnavailable = errors.New("audit log unavailable")

	// ErrLost means that a record will never be written because the log has failed permanently.
	ErrLost = errors.New("the audit record is lost")

	// ErrCorrupt is returned by Open and Read if a line of the log is malformed or out of sequence.
	// Use errors.As with *CorruptError to locate the line.
	ErrCorrupt = errors.New("audit log corrupt")

	// ErrTorn is returned by Read if the log ends in the middle of a record. That record was never
	// acknowledged or is still being written.
	ErrTorn = errors.New("audit log ends in the middle of a record")

	// ErrLocked is returned by Open if the audit directory is already open, usually in another
	// process.
	ErrLocked = errors.New("audit directory is in use by another process")

	// ErrStalled is the cause of Append failures from the time that a write has hung for about five
	// seconds until the disk responds again.
	ErrStalled = errors.New("the audit log's disk isn't responding")

	// ErrClosed is the cause of every Append failure after Close.
	ErrClosed = errors.New("the audit log is closed")
)

// Reasons for the log to be unavailable. They appear in sys/health, which is public, so they must
// not contain paths.
var (
	errFull      = errors.New("no space left for the audit log; free space to resume, for example by lowering keep_size and sending SIGHUP")
	errDirectory = errors.New("the audit directory was removed, renamed or replaced; put it back or restart the node")
	errSize      = errors.New("the audit log file was truncated or extended by another program; restart the node to check it")
)

// errTaken means that another program, such as logrotate, moved, removed or emptied the active
// segment. It triggers a rotation and does not fail any request.
var errTaken = errors.New("the audit log file was moved, removed or emptied")

// errEmpty means that a rotated segment contains no records.
var errEmpty = errors.New("the file is empty")

// CorruptError names the first bad record of a log. It matches ErrCorrupt.
type CorruptError struct {
	Line   int64  // line number in the file, from 1
	Seq    uint64 // sequence number that the line's record should have had; 0 if unknown
	Offset int64  // byte offset at which the line begins
	Reason string // description of the problem; never quotes the line
}

func (e *CorruptError) Error() string {
	if e.Seq == 0 {
		return fmt.Sprintf("%v: line %d (byte %d): %s", ErrCorrupt, e.Line, e.Offset, e.Reason)
	}
	return fmt.Sprintf("%v: line %d (byte %d), expected seq %d: %s", ErrCorrupt, e.Line, e.Offset, e.Seq, e.Reason)
}

// Is makes errors.Is(err, ErrCorrupt) true.
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }

// unavailable wraps ErrUnavailable and a cause. One value is created when the log fails and is
// reused for every refused request, to avoid allocating.
type unavailable struct{ reason error }

func (e *unavailable) Error() string   { return ErrUnavailable.Error() + ": " + e.reason.Error() }
func (e *unavailable) Unwrap() []error { return []error{ErrUnavailable, e.reason} }

// fatalError marks a failure that leaves the on-disk state unknown. Retrying fdatasync proves
// nothing, because the kernel reports a failed write-back once and then drops the pages. The
// process must exit so that Open can reread the file.
type fatalError struct{ cause error }

func (e *fatalError) Error() string {
	return "the disk under the audit log failed; the node must restart: " + e.cause.Error()
}
func (e *fatalError) Unwrap() error { return e.cause }

func isFatal(err error) bool {
	_, is := errors.AsType[*fatalError](err)
	return is
}

// asFatal marks a non-nil err as fatal.
func asFatal(err error) error {
	if err == nil || isFatal(err) {
		return err
	}
	return &fatalError{cause: err}
}
