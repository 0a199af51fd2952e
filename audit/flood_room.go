package audit

import "github.com/signet-kms/signet/audit/internal/jsonl"

// HasRoom reports whether the limits of [Log.Refuse] allow another record of an unauthenticated
// source. Ask before work that must not go unrecorded, and record that work with [Log.AppendFrom].
func (l *Log) HasRoom(from string) bool {
	now, f := l.now(), &l.flood
	left := func(a allowance) bool { return a.records.TokensAt(now) >= 1 && a.bytes.TokensAt(now) > 0 }
	f.mu.Lock()
	defer f.mu.Unlock()
	source, known := f.sources[from]
	return !f.low && left(f.all) && (known && left(source) || !known && len(f.sources) < maxSources)
}

// AppendFrom is like [Log.Append], and counts the record toward the limits of [Log.Refuse]. Concurrent
// requests may overdraw those, and HasRoom is then false for that much longer.
func (l *Log) AppendFrom(rec *Record, from string) error {
	now, f := l.now(), &l.flood
	size := len(l.appendBody(nil, rec)) + jsonl.MaxStamp
	f.mu.Lock()
	source, known := f.sources[from]
	if !known {
		source = newAllowance(perSource, bytesPerSource)
		f.sources[from] = source
	}
	for _, a := range [...]allowance{source, f.all} {
		a.records.ReserveN(now, 1)
		a.bytes.ReserveN(now, size)
	}
	f.mu.Unlock()
	return l.Append(rec)
}
