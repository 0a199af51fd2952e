package audit

import (
	"testing"
	"time"
)

func TestDeferrableWorkLeavesTheSavingsToSearches(t *testing.T) {
	t.Parallel()
	now := usage{at: time.Unix(1000, 0), cores: 2}
	p := pacer{busyUntil: now.at.Add(time.Hour)}
	for range 100 {
		wait, _ := p.charge(now, 10*time.Millisecond)
		now.at = now.at.Add(max(0, Deferrable.delay(wait)))
	}
	if wait, _ := p.charge(now, 200*time.Millisecond); Interactive.delay(wait) > 0 {
		t.Errorf("a short search waits for %v", wait)
	}
	now.at = now.at.Add(time.Hour)
	if wait, _ := p.charge(now, time.Second); Deferrable.delay(wait) > 0 {
		t.Error("deferrable work waits on an idle node")
	}
}
