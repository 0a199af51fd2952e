package auditquery

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"slices"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/clock"
)

// cursor is the state of a search between pages.
type cursor struct {
	Terms []byte               `json:"t"` // fingerprint of the terms
	Began time.Time            `json:"b"`
	Lost  bool                 `json:"l,omitzero"` // a page passed a gap, had a caveat or had too many groups
	Nodes map[string]*position `json:"n"`          // node id → position

	History historyCursor `json:"h,omitzero"`
}

// position is the state of a search on one node. The seqs between After and Before are left.
type position struct {
	Incarnation string `json:"i,omitzero"`
	After       uint64 `json:"a,omitzero"`
	Before      uint64 `json:"b,omitzero"` // 0 until the node has answered, and when following
	Done        bool   `json:"d,omitzero"`
	Why         string `json:"w,omitzero"` // reason for which the node did not answer
	ByTime      bool   `json:"t,omitzero"` // following starts at cursor.Began, because the seq of that moment is unknown

	// The extent of the log, for wire.AuditNode.
	FirstSeq uint64    `json:"f,omitzero"`
	LastSeq  uint64    `json:"l,omitzero"`
	Oldest   time.Time `json:"o,omitzero"`
	UpTo     time.Time `json:"u,omitzero"`
}

func (t terms) fingerprint() []byte {
	sum := sha256.Sum256([]byte(t.String()))
	return sum[:9]
}

// cursorOf returns the cursor that q continues, or a new one.
func cursorOf(q *query) (*cursor, error) {
	if q.after == "" {
		return &cursor{Terms: q.fingerprint(), Began: clock.Now().UTC(), Nodes: map[string]*position{}}, nil
	}
	c := new(cursor)
	b, err := base64.RawURLEncoding.DecodeString(q.after)
	if err != nil || json.Unmarshal(b, c) != nil || c.Nodes == nil || slices.Contains(slices.Collect(maps.Values(c.Nodes)), nil) {
		return nil, badRequest("after must be the next or tail cursor from an earlier response; to start at a time, use from")
	}
	if !bytes.Equal(c.Terms, q.fingerprint()) {
		return nil, badRequest("the cursor in after belongs to a different search; send the same filters, times, and order as for the first page")
	}
	return c, nil
}

func (c *cursor) String() string {
	b, _ := json.Marshal(c) // every value came from JSON or from the clock
	return base64.RawURLEncoding.EncodeToString(b)
}

// tail returns the cursor for following the records that are newer than the search.
func (c *cursor) tail(t terms) *cursor {
	if t.Mode == following {
		return c
	}
	t.Mode = following
	out := &cursor{Terms: t.fingerprint(), Began: c.Began, Nodes: map[string]*position{}}
	for id, p := range c.Nodes {
		out.Nodes[id] = &position{Incarnation: p.Incarnation, After: p.LastSeq, ByTime: p.UpTo.IsZero(), Why: p.Why}
	}
	return out
}
