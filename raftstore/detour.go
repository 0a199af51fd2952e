package raftstore

import (
	"context"
	"maps"
)

// detour is an address at which a member responds while the member list still has its earlier one. The list can change
// only through a leader, so nodes that have all moved need detours to elect one. A detour is never stored or shared. It
// ends when the list has another address for the member, or when a connection to it fails.
type detour struct {
	listed string
	actual string
}

// SuggestAddress tells the store that a member may have moved to address. The suggestion needn't be authentic. The
// store uses it only if the member doesn't respond at its listed address, and proves its identity at the suggested one.
// The call may take two handshake timeouts.
func (s *Store) SuggestAddress(ctx context.Context, nodeID, address string) {
	m := s.MemberList().Member(nodeID)
	isPeer := m != nil && !m.Removed && m.Address != "" && nodeID != s.Identity().NodeID
	if !isPeer || address == m.Address || CheckAddress(address) != nil {
		return
	}

	p := s.port
	if p.respondsAt(ctx, m, m.Address) {
		if d, ok := p.detourTo(m); ok {
			p.dropDetour(nodeID, d)
		}
		return
	}
	if !p.respondsAt(ctx, m, address) {
		return
	}

	if p.setDetour(nodeID, detour{listed: m.Address, actual: address}) {
		p.log.Info("found a node at a new address", "node", nodeID, "address", address, "listed_address", m.Address)
	}
}

// respondsAt reports whether the member completes a TLS handshake at address.
func (p *port) respondsAt(ctx context.Context, m *Member, address string) bool {
	conn, err := p.dialAt(ctx, m, address, alpnPeer)
	if err != nil {
		return false
	}

	_ = conn.Close()
	return true
}

// setDetour records a detour, and reports whether it is new.
func (p *port) setDetour(id string, d detour) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	previous := p.detours[id]
	p.detours[id] = d
	p.dropOutdatedDetours() // the list may have changed during the handshakes
	return p.detours[id] == d && d != previous
}

func (p *port) detourTo(m *Member) (detour, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	d, ok := p.detours[m.NodeID]
	return d, ok
}

// dropDetour forgets a member's detour, unless another one has replaced it.
func (p *port) dropDetour(id string, d detour) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.detours[id] == d {
		delete(p.detours, id)
	}
}

// dropOutdatedDetours forgets the detours of members whose listed address has changed. The caller must hold p.mu.
func (p *port) dropOutdatedDetours() {
	maps.DeleteFunc(p.detours, func(id string, d detour) bool {
		m := p.memberList.Member(id)
		return m == nil || m.Removed || m.Address != d.listed
	})
}
