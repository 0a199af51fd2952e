package replica

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore"
)

// A token may name a policy that does not exist. Creating that policy then changes what the token may do, and can take access
// away. Batch tokens are not stored, so the state cannot tell whether such a token exists. Instead, a node reports the name
// to the leader before it serves such a token, and the creation of a reported policy waits for all nodes. See DESIGN.md.

// maxMissingPolicies bounds the names that a node remembers, in each of its two roles.
const maxMissingPolicies = 4096

// missingPolicies holds the names of the policies that callers have although they do not exist.
type missingPolicies struct {
	mu       sync.Mutex
	sent     map[string]reportedAt // name → the latest report of this node
	received map[string]bool       // names that nodes have reported to this one, in any epoch that it led
	overflow bool                  // more names were received than fit, so every name counts as received
}

// reportedAt says for which views a report is valid: those of its epoch, from the leader's index at the time on.
type reportedAt struct{ epoch, index uint64 }

// missingReport is the body of opMissingPolicies. The response is the leader's state index.
type missingReport struct {
	Epoch uint64   `json:"epoch"`
	Names []string `json:"names"`
}

// unsent returns the names that v lacks and for which no report is valid in v.
func (m *missingPolicies) unsent(v *View, names []string) (unsent []string) {
	for _, name := range names {
		if name == policy.RootName || v.Policy(name) != nil {
			continue
		}
		m.mu.Lock()
		at, ok := m.sent[name]
		m.mu.Unlock()
		if !ok || at.epoch != v.Epoch || at.index > v.Index {
			unsent = append(unsent, name)
		}
	}
	return unsent
}

func (m *missingPolicies) noteSent(names []string, at reportedAt) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.sent == nil || len(m.sent) > maxMissingPolicies {
		m.sent = map[string]reportedAt{}
	}
	for _, name := range names {
		m.sent[name] = at
	}
}

func (m *missingPolicies) noteReceived(names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.received == nil {
		m.received = map[string]bool{}
	}
	for _, name := range names {
		if m.overflow = m.overflow || len(m.received) == maxMissingPolicies; !m.overflow {
			m.received[name] = true
		}
	}
}

func (m *missingPolicies) wasReceived(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.overflow || m.received[name]
}

// UnreportedPolicies returns those of a caller's policies that v lacks, and whose creation would not wait for this node.
// The caller must not be served from v unless there are none.
func (p *Proposer) UnreportedPolicies(v *View, names []string) []string {
	if v.Membership.Level < feature.CreationsSkipBarrier || !p.replica.MayBeStale() {
		return nil
	}
	return p.missing.unsent(v, names)
}

// LeasedViewFor is like Replica.LeasedView, for a caller with the given policies. It first reports the missing ones, which
// takes a round trip to the leader once for each name and epoch.
func (p *Proposer) LeasedViewFor(policies []string) (*View, error) {
	var deadline time.Time
	for {
		v, err := p.replica.LeasedView()
		if err != nil {
			return nil, err
		}
		report := missingReport{v.Epoch, p.UnreportedPolicies(v, policies)}
		if len(report.Names) == 0 {
			return v, nil
		}
		if deadline.IsZero() {
			deadline = time.Now().Add(FenceTimeout)
		}
		if err := p.reportMissing(report, deadline); err != nil && time.Now().After(deadline) {
			return nil, p.replica.LeaderIndexError(err)
		}
	}
}

// reportMissing sends a report to the leader, and catches up with the leader's response. It pauses after a failure.
func (p *Proposer) reportMissing(report missingReport, deadline time.Time) error {
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	body, err := json.Marshal(report)
	if err != nil {
		return err
	}
	if leader := p.replica.RemoteLeader(); leader != "" {
		body, err = p.AskLeader(ctx, leader, opMissingPolicies, body)
	} else {
		body, err = p.handleMissingPolicies(ctx, "", body)
	}
	var index uint64
	if err == nil {
		err = json.Unmarshal(body, &index)
	}
	if err == nil {
		err = p.replica.AwaitIndex(ctx, index)
	}
	if err != nil {
		clock.Sleep(ctx, 20*time.Millisecond) // a new leader may be elected soon
		return err
	}
	p.missing.noteSent(report.Names, reportedAt{report.Epoch, index})
	return ctx.Err()
}

// handleMissingPolicies runs on the leader. It notes the names before it reads its index, while a creation is applied before
// it looks for its name. So either the index includes the creation, or the creation waits for all nodes.
func (p *Proposer) handleMissingPolicies(_ context.Context, _ string, body []byte) ([]byte, error) {
	var report missingReport
	if json.Unmarshal(body, &report) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	p.numbering.Lock()
	leads := p.leadingLocked() && p.numbering.epoch == report.Epoch
	p.numbering.Unlock()
	p.missing.noteReceived(report.Names)
	v := p.replica.View()
	if !leads || v == nil {
		return nil, ErrNotTheLeader
	}
	return json.Marshal(v.Index)
}
