package audit

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"syscall"
	"time"
)

// Pace slows down Lines. The zero value reads at full speed.
type Pace struct {
	Yield bool // yield to requests, as Scan does

	// Pause, if set, is called about every thousand lines with the time that they took. It returns the minimum
	// time to pause. A pause doesn't count against the time that scans share, so it slows down no other reader.
	Pause func(work time.Duration) time.Duration
}

// Lines passes the lines of the segments that should hold seqs to visit, as they stand in the files:
// unparsed, without their line breaks, and without regard to any index. seq is the number with which a
// line begins, or 0. A line that is longer than any record is passed as nil. What cannot be decompressed
// is left out, as is a segment that is gone or Unreadable.
//
// It returns the error of ctx, or an error if the log cannot be read.
func (l *Log) Lines(ctx context.Context, seqs Span, pace Pace, visit func(seq uint64, line []byte)) error {
	resumed := time.Now()
	pause := func() error {
		var wait time.Duration
		work := time.Since(resumed)
		if pace.Yield {
			wait, _ = l.archive.pacer.charge(l.usage(), work)
		}
		if pace.Pause != nil {
			wait = max(wait, pace.Pause(work))
		}
		defer func() { resumed = time.Now() }()
		return sleep(ctx, wait)
	}

	// A comparison must also see a file that another program has just added.
	if err := l.archive.segments.reread(); err != nil {
		return readError(err)
	}

	var after uint64 // lines up to this seq were visited before their file changed
	for next, tries := max(seqs.From, 1), 0; next <= min(seqs.To, l.Committed()); {
		v := l.view()
		v.reread = true
		s := v.around(next)
		l.Stamp(s.From) // updates the list if the files were replaced, as in a repair
		last, err := l.segmentLines(&v, s, after, pause, visit)
		if err == nil && last != s.To {
			err = l.confirm(&v, s)
		}
		if errors.Is(err, errStale) && tries < maxRetries {
			after = max(after, min(last, s.To))
			next = max(next, after+1)
			tries++
			err = sleep(ctx, time.Duration(tries)*20*time.Millisecond)
		} else {
			next, after, tries = s.To+1, 0, 0
		}
		if err != nil {
			return readError(err)
		}
	}
	return nil
}

// segmentLines visits the lines of segment s that follow seq after, and returns the seq of the last.
func (l *Log) segmentLines(v *view, s Span, after uint64, pause func() error, visit func(uint64, []byte)) (last uint64, err error) {
	name, size := segmentName(s.From, plainSuffix), int64(1<<63-1)
	if s.From == v.end.segment {
		name, size = fileName, v.end.size
	}
	if name != fileName && l.archive.dir.size(name) <= 0 {
		name = segmentName(s.From, gzipSuffix)
	}
	f, err := l.archive.dir.openToRead(name)
	if errors.Is(err, fs.ErrNotExist) && name != fileName { // it may just have been compressed
		f, err = l.archive.dir.openToRead(segmentName(s.From, gzipSuffix))
	}
	if Unreadable(err) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer f.Close()
	r, err := uncompressed(io.LimitReader(f, size))
	for lines, n := newScanner(r, 0), 0; err == nil; n++ {
		var line []byte
		var length int64
		// A closed segment is complete, so what follows its last line break is a line too.
		if line, length, err = lines.readLine(); err != nil && (err != io.EOF || length == 0 || name == fileName) {
			break
		}
		if length > int64(len(line)) {
			line = nil // this is only its end, which may be a true record
		}
		seq := seqOf(line)
		if n == 0 && seq != s.From { // the next segment may have taken the name
			if err := l.confirm(v, s); err != nil {
				return 0, err
			}
		}
		if n%1024 == 0 {
			if err := pause(); err != nil {
				return last, err
			}
		}
		if last = seq; after == 0 || seq > after {
			after = 0
			visit(seq, bytes.TrimSuffix(line, []byte("\n")))
		}
	}
	if isFileError(err) && !Unreadable(err) {
		return last, err
	}
	return last, nil
}

// Unreadable reports whether an error comes from what stands at a file's path, such as nothing, a
// directory, or a file of another user. Other errors come from the machine, and may pass.
func Unreadable(err error) bool {
	errno, _ := errors.AsType[syscall.Errno](err)
	return isFileError(err) && !slices.Contains([]syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EIO, syscall.ESTALE}, errno)
}

// maxCutDistance is how many records after a gap RecordedMissing looks for the one that notes it.
const maxCutDistance = 5_000_000

// RecordedMissing returns the seqs from gap on that the log itself lists as missing, because another
// program moved or emptied their file.
func (l *Log) RecordedMissing(ctx context.Context, gap Span) (missing []Span, err error) {
	err = l.Scan(ctx, Scan{
		Seqs:  Span{gap.From, gap.To + maxCutDistance},
		Terms: [][]Term{{{Field: "operation", Value: opSegment}, {Field: "operation", Value: opCut}}},
		Visit: func(batch []Entry) bool {
			if r := &batch[0].Record; isOwn(r, opSegment) || isOwn(r, opCut) {
				missing = append(missing, parseSpans(r.Fields["missing"])...)
			}
			return true
		},
	})
	return missing, err
}
