package replica

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// mayLead says whether this node could take writes if it led: its audit log can be
// written, and its disk has room.
func (r *Replica) mayLead() bool { return r.audit.Err() == nil && !r.store.Full() }

// SelfMember is how this node stands, or should stand, in the roster.
func (r *Replica) SelfMember(suffrage string) raftstore.Member {
	id := r.store.Identity()
	return raftstore.Member{
		NodeID: id.NodeID, Incarnation: id.Incarnation, TLSKey: id.Public,
		Address: r.cfg.Store.Address, APIAddress: r.cfg.APIAddr, Suffrage: suffrage,
	}
}

// Statuses asks members how they are, all at once; nil is one that does not answer.
func (r *Replica) Statuses(ctx context.Context, ids []string) []*MemberStatus {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	list := make([]*MemberStatus, len(ids))
	tasks := make([]func(), len(ids))
	for i, id := range ids {
		tasks[i] = func() { list[i] = r.StatusOf(ctx, id, false) }
	}
	machine.Parallel(tasks...)
	return list
}

// MemberStatus is what a member says of itself.
type MemberStatus struct {
	Version   string `json:"version"`
	Level     uint64 `json:"level"` // the feature level that its build knows
	Sealed    bool   `json:"sealed"`
	Serving   bool   `json:"serving"`
	LastIndex uint64 `json:"last_index"` // of its log
	Term      uint64 `json:"term"`
	Applied   uint64 `json:"applied"`
	State     uint64 `json:"state"` // index of the state that requests see; 0 while sealed
	Healthy   bool   `json:"healthy"`
	Slow      bool   `json:"slow,omitzero"` // its log's disk has been slow for a while
	// LastContact is how long ago it heard from a leader, in milliseconds: -1 never, 0 on
	// a leader.
	LastContact int64  `json:"last_contact_ms"`
	Digest      string `json:"digest,omitempty"` // SHA-256 of the state at State, hex; only when it was asked for
}

func (r *Replica) OwnStatus(digest bool) MemberStatus {
	v := r.View()
	m := MemberStatus{
		Version: r.cfg.Version, Level: state.Level, Sealed: v == nil, Serving: r.mayServe(v) == nil && r.audit.Err() == nil,
		LastIndex: r.store.LastIndex(), Term: r.store.Term(), LastContact: r.sinceContact(), Applied: r.store.Indexes().Applied, Healthy: r.mayLead(), Slow: r.store.Slow(),
	}
	if v == nil {
		return m
	}
	m.State = v.Index
	if digest { // of the same view as the index
		if sum, err := v.Digest(); err == nil {
			m.Digest = hex.EncodeToString(sum[:])
		}
	}
	return m
}

// sinceContact is MemberStatus.LastContact.
func (r *Replica) sinceContact() int64 {
	at := r.store.LastContact()
	switch {
	case r.store.Leading():
		return 0
	case at.IsZero():
		return -1
	}
	return max(0, time.Since(at).Milliseconds())
}

// askDigest is the body of opStatus that asks for the digest of the state too: it
// costs as much as writing a snapshot.
const askDigest = "digest"

// How long members are asked how they are, and for a digest.
const (
	StatusTimeout = 500 * time.Millisecond
	DigestTimeout = 5 * time.Second
)

func (r *Replica) StatusOf(ctx context.Context, id string, digest bool) *MemberStatus {
	if id == r.store.Identity().NodeID {
		own := r.OwnStatus(digest)
		return &own
	}
	var question []byte
	if digest {
		question = []byte(askDigest)
	}
	b, err := r.store.Ask(ctx, id, opStatus, question)
	out := &MemberStatus{}
	if err != nil || json.Unmarshal(b, out) != nil {
		return nil
	}
	return out
}
