package alarm

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/seal"
)

func TestSubjectsAreBounded(t *testing.T) {
	t.Parallel()
	now := time.Now()
	e := newEvents(now)
	for range 2 {
		for i := range 1000 {
			e.add(key{wrongAddress, fmt.Sprint(i)}, 1, sample{})
		}
		if got := e.snapshot(); len(got) != maxSubjects+1 || got[key{wrongAddress, subjectOthers}].sum != 1000-maxSubjects {
			t.Fatalf("%d counters", len(got))
		}
		now = now.Add(window)
		e.advance(now)
	}
}

func TestNetworksAreBoundedAndCopiedInPages(t *testing.T) {
	t.Parallel()
	now := time.Now()
	n, other := newNetworks(now), newNetworks(now)
	for app := range 100 {
		for i := range 300 {
			n.see(origin{fmt.Sprint(app), netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i)}), 24)}, &audit.Record{})
		}
		n.settle(now, time.Hour)
	}
	if len(n.known) != maxOrigins || n.applications["0"].networks != maxPerApplication || n.dropped != 30_000-maxOrigins {
		t.Fatalf("%d known, %d dropped", len(n.known), n.dropped)
	}
	const page = 7000
	for list, at := n.since(cursor{"before a restart", 500}, page); len(list) > 0; list, at = n.since(at, page) {
		other.merge(list)
	}
	if len(other.known) != maxOrigins {
		t.Errorf("copied %d", len(other.known))
	}
}

func TestOneApplicationCannotHideTheNewNetworkOfAnother(t *testing.T) {
	t.Parallel()
	now := time.Now()
	n := newNetworks(now)
	n.see(origin{"shop", netip.MustParsePrefix("192.0.2.0/24")}, &audit.Record{})
	n.settle(now, time.Hour)
	for i := range maxPending {
		n.see(origin{"noisy", netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i)}), 24)}, &audit.Record{})
	}
	n.see(origin{"shop", netip.MustParsePrefix("198.51.100.0/24")}, &audit.Record{})
	if found := n.settle(now.Add(2*time.Hour), time.Hour); len(found) != 1 {
		t.Errorf("%d new networks", len(found))
	}
}

func TestAClockStepForgetsNoNetwork(t *testing.T) {
	t.Parallel()
	now := time.Now()
	n := newNetworks(now)
	call := func(after time.Duration, network string) {
		n.settle(now.Add(after), time.Hour)
		n.see(origin{"shop", netip.MustParsePrefix(network)}, &audit.Record{})
		if found := n.settle(now.Add(after), time.Hour); len(found) != 0 {
			t.Errorf("new after %s: %v", after, found)
		}
	}
	call(0, "192.0.2.0/24")
	call(0, "198.51.100.0/24")
	call(365*24*time.Hour, "192.0.2.0/24")
	call(2*time.Hour, "198.51.100.0/24")
}

func TestASilentPeerFades(t *testing.T) {
	t.Parallel()
	now, k := time.Now(), key{Alarm: authFailures}
	s := &Service{peers: map[string]*peer{"n2": {counts: []count{{k, 80}}, active: []key{k}, heard: now}}}
	for silence, want := range map[time.Duration]int64{interval: 80, window / 2: 40, window: 0} {
		if counts, active := s.peerTotals(now.Add(silence)); counts[k] != want || active[k] != (want > 0) {
			t.Errorf("after %s: %v, %v", silence, counts, active)
		}
	}
}

func TestOldPeaksAreDisplaced(t *testing.T) {
	t.Parallel()
	b := baseline{peaks: peaks{1: 500, 9999: 500}}
	for day := range int64(peakDays) {
		b.peaks.merge(peaks{100 + day: 10}, 100+day)
	}
	if got := b.threshold(1); got != 10*spikeFactor {
		t.Errorf("threshold %d from %v", got, b.peaks)
	}
}

func TestOneFailedRenewalRaisesNothing(t *testing.T) {
	t.Parallel()
	s, now := &Service{sealWarning: map[string]time.Time{}}, time.Now()
	status := seal.TokenStatus{Known: true, Expires: now.Add(12 * time.Hour), Warning: "its token could not be renewed"}
	first, _ := s.checkSealToken(now, "a", status)
	later, _ := s.checkSealToken(now.Add(window), "a", status)
	if first.raise || !later.raise {
		t.Errorf("raised at once: %t, later: %t", first.raise, later.raise)
	}
}

func ordinaryRequest() func() {
	s := &Service{events: newEvents(time.Now()), networks: newNetworks(time.Now())}
	r := &audit.Record{Type: audit.TypeRequest, Operation: "jwt/sign", Outcome: audit.OutcomeOK, Application: "shop", Remote: "192.0.2.1"}
	s.observe(r)
	s.networks.settle(time.Now(), time.Hour)
	return func() { s.observe(r) }
}

func TestObservingDoesNotAllocate(t *testing.T) {
	if n := testing.AllocsPerRun(100, ordinaryRequest()); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkObserve(b *testing.B) {
	request := ordinaryRequest()
	for b.Loop() {
		request()
	}
}
