package dpop

import (
	"errors"
	"hash/maphash"
	"sync"
	"time"
)

// Limits of a Memory. It keeps two periods, and so a proof for as long as that can be fresh.
const (
	period       = MaxAge + MaxAhead + time.Second
	maxPerPeriod = 2 << 20 // 23,000 proofs a second, in about 40 MiB
)

// ErrFull means that a Memory cannot take another proof now.
var ErrFull = errors.New("too many DPoP proofs were received in the last few minutes")

// Memory holds the proofs that were used while they are fresh (RFC 9449, section 11.1). The zero value is
// empty, and it is safe for concurrent use.
type Memory struct {
	mu             sync.Mutex
	seed           maphash.Seed // random, so that nobody can aim at the hash of another's proof
	since          time.Time    // when the period of recent began
	recent, before map[uint64]struct{}
}

// Use records a proof. Errors: ErrFull; one that wraps ErrProof if its key has used its jti before.
func (m *Memory) Use(p *Proof, now time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.recent == nil {
		m.seed = maphash.MakeSeed()
	}
	if m.recent == nil || now.Sub(m.since) >= period {
		m.since, m.before, m.recent = now, m.recent, map[uint64]struct{}{}
	}
	id := maphash.String(m.seed, p.Thumbprint+p.jti)
	_, recent := m.recent[id]
	switch _, before := m.before[id]; {
	case recent || before:
		return invalid("it was used before; make a new one for each request")
	case len(m.recent) >= maxPerPeriod:
		return ErrFull
	}
	m.recent[id] = struct{}{}
	return nil
}
