package device

import (
	"slices"
	"time"
)

const (
	// stallFailures is the number of failures in a row that calls for a fresh program without further waiting.
	stallFailures = 3

	// keyPatience is how long a key's own error lasts before a fresh program is tried for it. It is also how long
	// the status shows that error, and how long a signature counts as recent.
	keyPatience = 5 * time.Minute

	// maxOptions limits the sets of options that are remembered for a key.
	maxOptions = 32
)

// options are the parts of a request that its caller chooses, and that a device may reject.
type options struct {
	scheme string
	hash   string
	salt   int
	size   int // of an Ed25519 message, in whole KiB
}

func optionsOf(r Request) options {
	return options{scheme: r.Scheme, hash: r.Hash, salt: r.Salt, size: len(r.Digest) >> 10}
}

// usual reports whether a request has options that a JWT could have, which nearly every device supports.
func usual(r Request) bool {
	if r.Scheme == SchemeEd25519 {
		return optionsOf(r).size == 0
	}

	usualHash := r.Hash == "sha2-256" || r.Hash == "sha2-384" || r.Hash == "sha2-512"
	usualSalt := r.Scheme != SchemePSS || r.Salt == len(r.Digest)
	return usualHash && usualSalt
}

// health concludes from the results of signatures what is failing, and when a fresh program might help. DESIGN.md
// explains the rule. Its maps have at most one entry for each key that has been adopted or tested for adoption.
type health struct {
	signatures uint64
	working    map[string]*keyRecord  // label → how the key has signed
	failing    map[string]*keyFailure // label → how the key has failed since its last signature
	stall      stall

	lastStart time.Time // when a program last finished starting, or failed to
	keyDue    time.Time // when a failing key calls for a fresh program, or zero
}

type keyRecord struct {
	options  []options
	signedAt time.Time
}

type keyFailure struct {
	failure
	since, at  time.Time // of the first and the latest failure
	signatures uint64    // the device's count at the first failure
}

// A stall is the unexplained failures since the device's last signature.
type stall struct {
	failure // the latest one
	key     string
	since   time.Time
	count   int // in the current program
	due     time.Time

	severalKeys bool
	lasting     bool // a fresh program has failed too
	allKeys     bool // it is lasting, and nothing suggests that any key works

	doubtSince time.Time // the first failure that may have been caused by a caller's options
}

func newHealth() health {
	return health{working: map[string]*keyRecord{}, failing: map[string]*keyFailure{}}
}

func (h *health) signed(r Request, now time.Time) {
	h.signatures++
	h.stall = stall{}
	delete(h.failing, r.Key)

	record := h.working[r.Key]
	if record == nil {
		record = &keyRecord{}
		h.working[r.Key] = record
	}
	record.signedAt = now
	if o := optionsOf(r); !slices.Contains(record.options, o) && len(record.options) < maxOptions {
		record.options = append(record.options, o)
	}
}

// hasWorked reports whether the key has signed with the request's options.
func (h *health) hasWorked(r Request) bool {
	record := h.working[r.Key]
	return record != nil && slices.Contains(record.options, optionsOf(r))
}

// doubts reports whether the request's options could explain its failure.
func (h *health) doubts(r Request) bool {
	if h.working[r.Key] == nil {
		return !usual(r)
	}
	return !h.hasWorked(r)
}

// failedInDoubt records an unexplained failure that says little about the device. Such failures call for a fresh
// program only if nothing at all signs for a long time.
func (h *health) failedInDoubt(now time.Time) {
	if h.stall.doubtSince.IsZero() {
		h.stall.doubtSince = now
	}
	if now.Sub(h.stall.doubtSince) >= keyPatience {
		h.stall.due = earliest(h.stall.due, h.lastStart.Add(keyPatience))
	}
}

// failed records a failure that the caller didn't cause, and reports whether it is news.
func (h *health) failed(key string, reason *failure, now time.Time) (isNew bool) {
	f := h.failing[key]
	if f == nil {
		f = &keyFailure{since: now, signatures: h.signatures}
		h.failing[key] = f
	}
	isNew = f.cause != reason.cause || now.Sub(f.at) >= keyPatience
	f.failure = *reason
	f.at = now

	othersSign := h.signatures > f.signatures
	switch {
	case reason.unexplained() && !othersSign:
		h.stalled(key, reason, now)
	case reason.cause == KeyNotFound: // many libraries read their keys only once
		h.keyDue = earliest(h.keyDue, h.backOff(f.since, keyPatience))
	case now.Sub(f.since) >= keyPatience:
		h.keyDue = earliest(h.keyDue, h.lastStart.Add(keyPatience))
	}
	return isNew
}

func (h *health) stalled(key string, reason *failure, now time.Time) {
	s := &h.stall
	if s.since.IsZero() {
		s.since = now
	} else if key != s.key {
		s.severalKeys = true
	}
	s.failure = *reason
	s.key = key
	s.count++
	s.lasting = h.lastStart.After(s.since)
	s.allKeys = s.lasting && h.nothingSigns(now)

	due := h.backOff(s.since, maxBackoff)
	if later := now.Add(probeInterval); s.count < stallFailures && later.After(due) {
		due = later // a signature may still show that the failure was an exception
	}
	s.due = earliest(s.due, due)
}

// nothingSigns reports whether the device has stalled, and no key is likely to work.
func (h *health) nothingSigns(now time.Time) bool {
	if h.stall.since.IsZero() {
		return false
	}
	if h.stall.severalKeys {
		return true
	}

	for label, record := range h.working {
		if h.failing[label] == nil && now.Sub(record.signedAt) < keyPatience {
			return false
		}
	}
	return true
}

// backOff returns the time of the next start for a problem that began at since. Each start that doesn't help doubles
// the wait, however many requests fail.
func (h *health) backOff(since time.Time, limit time.Duration) time.Time {
	return h.lastStart.Add(min(max(h.lastStart.Sub(since), minBackoff), limit))
}

// started records an attempt to start a program, which answers all failures so far.
func (h *health) started(now time.Time) {
	h.lastStart = now
	h.keyDue = time.Time{}
	h.stall.due = time.Time{}
	h.stall.count = 0
}

// forgetFailures is for the end of an outage, which explains the failures before it.
func (h *health) forgetFailures() {
	h.stall = stall{}
	clear(h.failing)
}

// latestFailure returns the key that has most recently failed, unless that was long ago.
func (h *health) latestFailure(now time.Time) (label string, latest *keyFailure) {
	for key, f := range h.failing {
		isLatest := latest == nil || f.at.After(latest.at)
		if isLatest && now.Sub(f.at) < keyPatience {
			label = key
			latest = f
		}
	}
	return label, latest
}

// earliest returns the earlier of two times. A zero time means never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}
