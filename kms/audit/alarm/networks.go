package alarm

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/random"
)

const (
	maxOrigins        = 20_000 // known pairs of application and network
	maxPerApplication = 256    // known networks of one application, and its unknown ones in one round
	maxPending        = 4096   // unknown pairs in one round
	forgetAfterDays   = 90
)

// origin is an application in a network.
type origin struct {
	Application string       `json:"application"`
	Network     netip.Prefix `json:"network"`
}

// sighting is a known origin, as it is saved and sent to peers.
type sighting struct {
	origin
	First  time.Time `json:"first"` // the application's first request, from any network
	Day    int64     `json:"day"`   // the last request from this network; see dayOf
	change uint64
}

// cursor is a position in the changes to a node's networks.
type cursor struct {
	Run    string `json:"run"` // differs after each start
	Change uint64 `json:"change"`
}

type application struct {
	first    time.Time
	networks int
}

// networks remembers where applications call from.
type networks struct {
	mu           sync.Mutex
	known        map[origin]*sighting
	applications map[string]application
	pending      map[origin]sample // unknown here; settled after the peers were asked
	pendingOf    map[string]int    // application → its origins in pending
	at           cursor
	today        int64
	dropped      uint64 // sightings that exceeded a limit
}

func dayOf(t time.Time) int64 { return t.Unix() / (24 * 60 * 60) }

func newNetworks(now time.Time) *networks {
	return &networks{
		known: map[origin]*sighting{}, applications: map[string]application{}, pending: map[origin]sample{},
		pendingOf: map[string]int{}, at: cursor{Run: random.UUID()}, today: dayOf(now),
	}
}

// see notes an authenticated request.
func (n *networks) see(at origin, r *audit.Record) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if known := n.known[at]; known != nil {
		n.touch(known, n.today)
	} else if _, waits := n.pending[at]; waits {
		n.pending[at] = sampleOf(r)
	} else if len(n.pending) < maxPending && n.pendingOf[at.Application] < maxPerApplication {
		n.pending[at] = sampleOf(r)
		n.pendingOf[at.Application]++
	} else {
		n.dropped++
	}
}

// touch moves a sighting to a later day. The caller holds mu.
func (n *networks) touch(s *sighting, day int64) {
	if day > s.Day {
		n.at.Change++
		s.Day, s.change = day, n.at.Change
	}
}

// remember adds or refreshes a sighting. At a limit nothing is evicted, so that one application
// cannot push out the networks of others. The caller holds mu.
func (n *networks) remember(s sighting) {
	app, ok := n.applications[s.Application]
	if !ok || s.First.Before(app.first) {
		app.first = s.First
	}
	if n.known[s.origin] == nil {
		if len(n.known) >= maxOrigins || app.networks >= maxPerApplication {
			n.dropped++
			return
		}
		n.known[s.origin] = &sighting{origin: s.origin, First: app.first}
		app.networks++
	}
	n.applications[s.Application] = app
	n.touch(n.known[s.origin], s.Day)
}

// merge adds the sightings of a peer or of the state file.
func (n *networks) merge(list []sighting) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range list {
		if n.today-s.Day <= forgetAfterDays {
			n.remember(s)
		}
	}
}

// settle makes the pending origins known. It returns those that are new for an application whose
// learning time is over.
func (n *networks) settle(now time.Time, learnFor time.Duration) map[origin]sample {
	n.mu.Lock()
	defer n.mu.Unlock()
	before := n.today
	if n.today = dayOf(now); n.today == before+1 { // a longer step may be a wrong clock
		n.forget()
	}
	found := n.pending
	n.pending, n.pendingOf = map[origin]sample{}, map[string]int{}
	for at := range found {
		// Abs ends a learning time that began under a clock far ahead.
		if app, ok := n.applications[at.Application]; !ok || now.Sub(app.first).Abs() < learnFor || n.known[at] != nil || !at.Network.IsValid() {
			delete(found, at)
		}
		n.remember(sighting{origin: at, First: now.UTC(), Day: n.today})
	}
	return found
}

// forget drops unused networks, and applications that have none left. The caller holds mu.
func (n *networks) forget() {
	for at, s := range n.known {
		if n.today-s.Day <= forgetAfterDays {
			continue
		}
		delete(n.known, at)
		app := n.applications[at.Application]
		app.networks--
		n.applications[at.Application] = app
		if app.networks == 0 {
			delete(n.applications, at.Application)
		}
	}
}

// since returns up to limit sightings that changed after a cursor, and the cursor that follows them.
func (n *networks) since(from cursor, limit int) (list []sighting, next cursor) {
	n.mu.Lock()
	if next = n.at; from != next {
		for _, s := range n.known {
			if from.Run != next.Run || s.change > from.Change {
				list = append(list, *s)
			}
		}
	}
	n.mu.Unlock()
	slices.SortFunc(list, func(a, b sighting) int { return cmp.Compare(a.change, b.change) })
	if len(list) > limit {
		list, next.Change = list[:limit], list[limit-1].change
	}
	return list, next
}

func (n *networks) stats() (known int, changes, dropped uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.known), n.at.Change, n.dropped
}
