package audit

import (
	"sync"
	"testing"
	"time"
)

// The leader waits for an hour, so only the last appender's arrival can end its wait.
func TestLeaderWaitsForTheCrowd(t *testing.T) {
	j := &journal{crowd: 5}
	j.mu.Lock()
	group := j.join(1, 0)
	var others sync.WaitGroup
	for range 4 {
		others.Go(func() {
			j.mu.Lock()
			defer j.mu.Unlock()
			j.join(1, 0)
		})
	}
	j.awaitCrowd(group, time.Hour)
	if group.requests != 5 || !j.missed.IsZero() {
		t.Errorf("the wait ended with %d appenders", group.requests)
	}
	j.mu.Unlock()
	others.Wait()
}

func TestAWriteTakesNobodysPlaceInTheCrowd(t *testing.T) {
	j := &journal{crowd: 2}
	group := j.join(1, 0)
	group.gathered = make(chan struct{})
	if j.join(1, 1); group.gathered == nil {
		t.Error("a write has ended the wait")
	}
	if j.join(1, 0); group.gathered != nil {
		t.Error("the leader still waits for a complete crowd")
	}
}

// A crowd that has left holds up one appender, briefly.
func TestCrowdThatDoesNotComeBack(t *testing.T) {
	l, err := Open(Options{Dir: t.TempDir(), Node: "n1", Durability: DurabilitySync})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	j := l.journal
	j.mu.Lock()
	j.crowd, j.stats.LastSync = 64, minSlowSync
	j.mu.Unlock()
	if err := l.Append(&Record{Type: TypeRequest, Outcome: OutcomeOK}); err != nil {
		t.Fatal(err)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.crowd > 1 || j.missed.IsZero() {
		t.Errorf("the next leader expects %d appenders, and the last vain wait was at %v", j.crowd, j.missed)
	}
}

func TestNobodyWaitsForWrites(t *testing.T) {
	l, err := Open(Options{Dir: t.TempDir(), Node: "n1", Durability: DurabilitySync})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	for kind, want := range map[string]int64{TypeRequest: 1, TypeIntent: 0, TypeOutcome: 0} {
		if err := l.Append(&Record{Type: kind, Outcome: OutcomeOK}); err != nil {
			t.Fatal(err)
		}
		l.journal.mu.Lock()
		if l.journal.crowd != want {
			t.Errorf("after a record of type %s the next leader expects %d appenders", kind, l.journal.crowd)
		}
		l.journal.mu.Unlock()
	}
}

func TestLoneClientStopsYielding(t *testing.T) {
	j := &journal{pending: &commitGroup{requests: 1}}
	j.countCrowd(&commitGroup{requests: 1})
	j.pending = nil
	for range companyLasts {
		if j.company == 0 {
			t.Fatal("company is forgotten too early")
		}
		j.countCrowd(&commitGroup{requests: 1})
	}
	if j.company != 0 {
		t.Errorf("%d more leaders would yield", j.company)
	}
}
