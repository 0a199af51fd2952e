package client

import (
	"crypto/sha256"
	"net/url"
	"sync"
)

// destination holds all that decides whether a rate limit or a token's num_uses counts a call.
type destination struct {
	node  *url.URL
	path  string
	token [sha256.Size]byte // a hash, so that printing a Client cannot show the token
}

// maxPermits bounds the number of destinations that a client remembers.
const maxPermits = 4096

// permits remembers where nodes allow coalescing. Older nodes and mock servers never do. The zero value
// is usable.
type permits struct {
	mu      sync.RWMutex
	allowed map[destination]bool // the node's last answer
	assumed bool                 // the answer before the first one; true only in tests
}

func (p *permits) has(to destination) bool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	allowed, known := p.allowed[to]
	return allowed || !known && p.assumed
}

// learn notes the answer to a request with wire.HeaderCoalesce. got is nil if there was none.
func (p *permits) learn(to destination, got *response) {
	if got == nil || p.has(to) == got.mayCoalesce {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.allowed == nil || len(p.allowed) >= maxPermits {
		p.allowed = map[destination]bool{}
	}
	p.allowed[to] = got.mayCoalesce
}
