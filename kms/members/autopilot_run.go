package members

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
)

// How often a leader looks at its members: soon while one waits for its vote.
const (
	tendSoon  = 500 * time.Millisecond
	tendEvery = 2 * time.Second

	tendGap     = 30 * time.Second // after so long without a look who was silent is not known
	removeAgain = time.Minute      // after a removal that came to nothing
)

// autopilot runs on the leader. It checks the health of the members, promotes those that have
// caught up and removes dead ones.
type autopilot struct {
	node    *node.Node
	service *Service // changes the membership

	published atomic.Pointer[[]memberHealth] // the last health check, for requests

	// Only the goroutine of Service.Run uses these.
	looked  time.Time      // time of the last health check
	members []memberHealth // its result; nil before the first one
	waits   bool           // a member is waiting for promotion
	removed time.Time      // time of the last failed removal
}

// tendVotes looks at the members, gives those that are ready their votes, and removes
// one that is dead, if the settings say so. See decide. It is called by lead alone.
func (p *autopilot) tendVotes(ctx context.Context, v *replica.View) {
	now := time.Now()
	wait := tendEvery
	if p.waits {
		wait = tendSoon
	}
	since := now.Sub(p.looked)
	if since < wait {
		return
	}
	if since > tendGap { // this node was stopped, or sealed
		p.forgetMembers()
	}
	p.looked = now
	members, err := p.lookAtMembers(ctx, v, p.members, now)
	if err != nil || ctx.Err() != nil {
		return
	}
	p.members, p.waits = members, false
	p.published.Store(&members)
	for _, m := range members {
		p.waits = p.waits || m.WillVote && !m.Voter && m.Status != nil
	}
	promote, remove := decide(members, v.AutopilotNow(), now)
	for _, id := range promote {
		p.promote(ctx, id)
	}
	if remove != nil && now.Sub(p.removed) >= removeAgain {
		p.removed = now
		if p.removeDead(ctx, remove) == nil {
			p.removed = time.Time{}
		}
	}
}

// lookAtMembers asks all members how they are.
func (p *autopilot) lookAtMembers(ctx context.Context, v *replica.View, before []memberHealth, now time.Time) ([]memberHealth, error) {
	servers, err := p.node.Store.Servers()
	if err != nil {
		return nil, translate.Error(err)
	}
	roster, err := p.node.Machine.Membership()
	if err != nil {
		return nil, err
	}
	list := rolesOf(servers, roster, p.node.Store.Identity().NodeID)
	ids := make([]string, len(list))
	for i := range list {
		ids[i] = list[i].NodeID
	}
	for i, st := range p.node.Replica.Statuses(ctx, ids) {
		list[i].Status = st
	}
	return judge(before, list, p.node.Replica.OwnStatus(false), v.AutopilotNow(), now), nil
}

// promote gives a replica its vote, unless it was demoted or removed since the leader
// looked: raft would add a node that it does not have.
func (p *autopilot) promote(ctx context.Context, id string) {
	if !p.service.changing.TryLock() { // a change of members is under way, which may wait for this leader
		return
	}
	defer p.service.changing.Unlock()
	if m := p.service.memberNow(id); m == nil || m.Suffrage != raftstore.Voter {
		return
	}
	if err := p.node.Store.Promote(ctx, id); err != nil {
		p.node.Log.Warn("could not give a node its vote, trying again", "node", id, "error", err)
		return
	}
	p.node.Log.Info("a node has caught up and votes now", "node", id)
	rec := &audit.Record{Type: audit.TypeNode, Operation: "cluster/promote", Outcome: audit.OutcomeOK, Fields: map[string]string{"node_id": id}}
	p.node.Audit.AppendLate(rec)
}

// removeDead removes a member as RemoveMember does, in the name of autopilot.
func (p *autopilot) removeDead(ctx context.Context, m *memberHealth) error {
	c, err := p.node.BeginAsNode("autopilot", "PUT", "sys/storage/raft/remove-peer")
	if err != nil {
		return err
	}
	a, err := p.node.Admit(c, node.Operation{Name: "sys/storage/raft/remove-peer", Need: policy.Update | policy.Sudo})
	if err != nil {
		return err
	}
	silent := m.LastContact.Round(time.Second)
	a.Note("node_id", m.NodeID)
	a.Note("reason", fmt.Sprintf("it did not answer for %v", silent))
	id := random.ProposalID()
	if err := translate.Error(a.Intent(hex.EncodeToString(id))); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, replica.WriteTimeout)
	defer cancel()
	// Somebody may have removed another node since this one was found dead.
	_, err = p.service.changeHere(ctx, &memberChange{What: memberRemove, NodeID: m.NodeID, Proposal: id, minVoters: int(c.View.AutopilotNow().MinQuorum)})
	err = translate.Error(err)
	_ = p.node.Record(a, err) // what is done is done: a record that cannot be written now follows
	if err != nil {
		p.node.Log.Warn("could not remove a dead node, trying again in a while", "node", m.NodeID, "silent_for", silent, "error", err)
	} else {
		p.node.Log.Warn("a dead node was removed from the cluster", "node", m.NodeID, "silent_for", silent)
	}
	return err
}

// health is the state as the leader has it. A leader that has not looked yet
// looks now.
func (p *autopilot) health(ctx context.Context, v *replica.View) (*AutopilotState, error) {
	if leader := p.node.Replica.RemoteLeader(); leader != "" {
		b, err := p.node.Store.CallPeer(ctx, leader, opAutopilot, nil)
		out := &AutopilotState{}
		if err == nil {
			err = json.Unmarshal(b, out)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errs.NoLeader, replica.ErrForwarding)
		}
		return out, nil
	}
	if !p.node.Proposer.Leading() {
		return nil, errs.NoLeader
	}
	if members := p.published.Load(); members != nil {
		return stateOf(*members), nil
	}
	members, err := p.lookAtMembers(ctx, v, nil, time.Now())
	if err != nil {
		return nil, err
	}
	return stateOf(members), nil
}

// answerPeer is health for another member.
func (p *autopilot) answerPeer(ctx context.Context, _ string, _ []byte) ([]byte, error) {
	v := p.node.Replica.View()
	if v == nil || !p.node.Proposer.Leading() {
		return nil, replica.ErrNotTheLeader
	}
	out, err := p.health(ctx, v)
	if err != nil {
		return nil, &raftstore.PeerError{Code: errs.Code(err), Text: err.Error()}
	}
	return json.Marshal(out)
}

// forgetMembers forgets what this node saw of the members while it led: the next
// leader counts anew, and so does this one when it leads again.
func (p *autopilot) forgetMembers() {
	p.members, p.waits = nil, false
	p.published.Store(nil)
}

// autopilotLimits are what settings may be.
const (
	minDeadAfter  = time.Minute
	maxAutopilot  = 365 * 24 * time.Hour
	minMinQuorum  = 3 // with cleanup
	maxTrailing   = 1 << 32
	minStatusTime = time.Millisecond
)

func checkAutopilot(a stored.Autopilot) error {
	bad := func(text string, args ...any) error {
		return fmt.Errorf("%w: "+text, append([]any{errs.BadRequest}, args...)...)
	}
	dead, contact, stable := time.Duration(a.DeadAfter), time.Duration(a.LastContact), time.Duration(a.Stabilization)
	switch {
	case max(dead, contact, stable) > maxAutopilot:
		return bad("a time of more than a year")
	case dead < minDeadAfter:
		return bad("dead_server_last_contact_threshold is at least %v: who restarts is not dead", minDeadAfter)
	case contact < minStatusTime:
		return bad("last_contact_threshold is more than nothing")
	case stable < 0:
		return bad("server_stabilization_time is not negative")
	case a.MaxTrailing < 1 || a.MaxTrailing > maxTrailing:
		return bad("max_trailing_logs is 1 to %d", uint64(maxTrailing))
	case a.MinQuorum > maxVoters: // the clean-up would never remove a voter, and nobody would be told
		return bad("min_quorum is at most %d, as many voters as a cluster has", maxVoters)
	case a.Cleanup && a.MinQuorum < minMinQuorum:
		return bad("cleanup_dead_servers needs a min_quorum of at least %d, which it leaves", minMinQuorum)
	}
	return nil
}
