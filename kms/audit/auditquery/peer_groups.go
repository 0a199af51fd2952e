package auditquery

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// One peer message has room for about 6,000 groups, but totals can be used only if all their groups fit on
// a page. A node therefore sends a large page in several messages, if the asking node can fetch them.

const (
	maxHeld       = 16 // pages whose remaining groups a node keeps; one more replaces the oldest
	groupOverhead = 40 // about the compressed size of a group without its values
)

var errNotHeld = errors.New("the rest of the count is no longer available")

// heldGroups keeps the groups that are yet to be fetched. The zero value is ready to use.
type heldGroups struct {
	mu    sync.Mutex
	pages []heldPage
}

type heldPage struct {
	ticket string
	groups []wire.AuditGroup
}

// split leaves as many groups in a as fit in a message, and holds the others until the asking node times out.
func (h *heldGroups) split(a *answer) {
	groups, fit := a.Counts.Groups, 0
	for size := 0; fit < len(groups) && size < maxPeerGroupBytes; fit++ {
		size += groupOverhead
		for _, value := range groups[fit].Values {
			size += len(value) + 1
		}
	}
	if fit == len(groups) {
		return
	}
	ticket := rand.Text()
	a.Counts.Groups, a.Rest = groups[:fit], ticket
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pages = append(slices.Delete(h.pages, 0, max(0, len(h.pages)+1-maxHeld)), heldPage{ticket, groups[fit:]})
	time.AfterFunc(peerTimeout, func() { _, _ = h.take(ticket) })
}

// take returns the groups of a ticket, once.
func (h *heldGroups) take(ticket string) (*answer, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(h.pages, func(p heldPage) bool { return p.ticket == ticket })
	if i < 0 {
		return nil, errNotHeld
	}
	a := &answer{Counts: wire.AuditCounts{Groups: h.pages[i].groups}}
	h.pages = slices.Delete(h.pages, i, i+1)
	return a, nil
}

// askInParts gets a page of a count in as many calls as it needs. A node of an earlier release rejects the
// request, and is then asked for a page that fits in one message.
func askInParts(ctx context.Context, q question, call func(context.Context, *question) (*answer, error)) (*answer, error) {
	q.InParts = true
	a, err := call(ctx, &q)
	if err != nil && reasonOf(err) == wire.AuditNodeTooOld {
		q.InParts = false
		return call(ctx, &q)
	}
	for err == nil && a.Rest != "" {
		var part *answer
		q.Rest = a.Rest
		if part, err = call(ctx, &q); err == nil {
			a.Counts.Groups, a.Rest = append(a.Counts.Groups, part.Counts.Groups...), part.Rest
			a.Counts.Other.Add(part.Counts.Other)
		}
	}
	return a, err
}
