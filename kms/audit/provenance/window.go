package provenance

import (
	"math"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// margin allows for a leader's clock that was set back, and for a slow request.
const margin = time.Hour

// window is when Signet would have issued a token, by the cluster's clock, in Unix nanoseconds. It is
// empty if the token is dated before its key.
type window struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// windowOf returns the window of a token that a version has signed. iat is zero if it has none.
func windowOf(v *keystate.KeyVersion, iat time.Time) window {
	if iat.IsZero() {
		return window{v.Created, math.MaxInt64}
	}
	at := min(max(iat.Unix(), 0), 1<<33) * int64(time.Second) // later ones would overflow
	from := max(v.Created, at-int64(margin))
	return window{from, max(from, at+int64(margin))}
}

// seqs returns the records of t that may have been written in w: those after the last known head from
// before it, up to the first from after it. open is set if there is no such head. from is 1 if the
// records before a node's first tree count too.
func (w window) seqs(t *auditstate.Tree) (from, to uint64, open bool) {
	if from = 1; t.Began < w.From || t.Previous != "" {
		from = max(t.First, t.Adopted+1)
	}
	for _, h := range append(t.Earlier[:len(t.Earlier):len(t.Earlier)], t.Head) {
		switch last := t.First + uint64(h.Size) - 1; {
		case t.Ended && h.Number == 0 && h.Size > 0: // added after a cut, so its time is not that of its last record
		case h.Time < w.From:
			from = max(from, last+1)
		case h.Time > w.To && last > t.Adopted && !isReadBack(t, last): // a tree that is catching up lags behind the log
			return from, last, false
		}
	}
	return from, t.Last(), true
}

func isReadBack(t *auditstate.Tree, seq uint64) bool {
	return slices.ContainsFunc(t.ReadBack, func(s auditstate.Seqs) bool { return s.From <= seq && seq <= s.To })
}
