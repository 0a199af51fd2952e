package search

import "time"

// Reasons for which a search stops early.
const (
	StoppedLimit    = "limit"
	StoppedBytes    = "bytes"
	StoppedDeadline = "deadline"
	StoppedHoles    = "holes" // MaxHoles was reached
	StoppedGroups   = "groups"
)

// Reasons for which a record does not show whether it matches.
const (
	DoubtMoved  = "moved"  // see Filter.KIDSince
	DoubtKID    = "kid"    // see Filter.MayHaveKID
	DoubtRewrap = "rewrap" // it does not name the one version that decrypted
	DoubtURL    = "url"    // it has "[redacted]" where the filter's URL has credentials
)

// MaxHoles is the number of holes after which a search stops, so that none goes unreported.
const MaxHoles = 1000

// Coverage is the part of the log that was on disk when a search began.
type Coverage struct {
	FirstSeq uint64    `json:"first_seq"` // earlier records are gone; lowered to include a missing range that the search passed
	LastSeq  uint64    `json:"last_seq"`
	Oldest   time.Time `json:"oldest,omitzero"` // time of the first readable record
	Newest   time.Time `json:"newest,omitzero"` // time when the search began
}

// Progress describes how far a search got, and which records it could not examine.
type Progress struct {
	Covers Coverage `json:"covers"`

	// Holes are the unreadable ranges that the search passed. Records that were pruned before it
	// began are a hole only if After points there. A range that is certainly outside of the
	// filter's times is left out.
	Holes []Hole `json:"holes,omitempty"`

	// Doubts has a Doubt constant for each reason for which records were left out that may match.
	Doubts []string `json:"doubts,omitempty"`

	// Stopped is one of the Stopped constants, or "" if the search reached the end of its range.
	Stopped string `json:"stopped,omitempty"`

	// Cursor is the last seq that was examined. To continue, pass it as After, or as Before if the
	// search is newest first. It is also set at the end of the log, for following new records.
	Cursor uint64 `json:"cursor"`

	// Reached is the approximate time of the log at Cursor. It is zero if nothing was examined.
	Reached time.Time `json:"reached,omitzero"`
}
