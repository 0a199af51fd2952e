package rootkey

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/seal"
)

// switchTimeout is how long Switch retries across elections.
const switchTimeout = 20 * time.Second

// ErrSuperseded means that another rekey took effect first.
var ErrSuperseded = errs.Errorf(errs.BadRequest, "another rekey has replaced the shares; this one has no effect, so destroy its new shares")

var errAbandoned = errs.Errorf(errs.Busy, "the request was canceled or timed out before the rekey was committed; nothing was changed")

var errNotWanted = errs.Errorf(errs.NoLeader, "the leader could not confirm that the rekey is still in progress on this node; nothing was changed, try again")

// Conditions must still hold when the leader commits a rekey.
type Conditions struct {
	Caller   []byte `json:"caller"`   // hash of the token that asked for the rekey, or nil
	Rights   uint64 `json:"rights"`   // revision of that token's policies
	Revision uint64 `json:"revision"` // revision of the seal record whose providers wrapped the new key
}

// switchRequest is the body of opSwitch.
type switchRequest struct {
	Draft   []byte `json:"draft"`
	Attempt string `json:"attempt"` // names this request in opWanted
	Conditions
}

// Supported returns errs.ClusterLevel if a member is too old for a rekey.
func (s *Service) Supported(ctx context.Context) error {
	return s.node.Replica.AwaitLevel(ctx, &keystate.ResealKeys{})
}

// Switch makes the draft's shares the cluster's shares, and waits until this node has applied the
// change. It is safe to repeat. After errs.OutcomeUnknown the switch may have happened; after any
// other error, this call has not caused it. No attempt starts after the request has ended.
//
// Once a command proposed after Switch returned is committed, this call can cause no later switch.
func (s *Service) Switch(request context.Context, d *seal.Draft, must Conditions) error {
	ctx, cancel := context.WithTimeout(s.node.Running, switchTimeout)
	defer cancel()
	if err := s.expect(d); err != nil {
		return err
	}
	generation, unknown := d.Record().Generation, false
	for {
		err := errAbandoned
		if request.Err() == nil {
			err = s.askLeader(ctx, d, must)
		}
		for err == nil && s.node.Machine.SharesRecord().Generation < generation && ctx.Err() == nil {
			clock.Sleep(ctx, time.Millisecond)
		}
		current := s.node.Machine.SharesRecord()
		unknown = unknown || err == nil || errors.Is(err, errs.OutcomeUnknown)
		switch {
		case d.InEffect(current):
			s.node.Machine.AwaitCallbacks()
			return nil
		case current.Generation >= generation:
			return ErrSuperseded
		case ctx.Err() == nil && !s.node.Replica.Closing.Load() && (errors.Is(err, errs.NoLeader) || errors.Is(err, errs.OutcomeUnknown)):
			clock.Sleep(ctx, 50*time.Millisecond)
		case unknown:
			return errs.OutcomeUnknown
		default:
			return err
		}
	}
}

// askLeader makes one attempt to have the leader commit the rekey.
func (s *Service) askLeader(ctx context.Context, d *seal.Draft, must Conditions) error {
	leader := s.node.Replica.RemoteLeader()
	if leader == "" {
		return s.commit(ctx, d, must, func() bool { return true })
	}
	exported, err := d.Export(s.node.Proposer.SealMessage)
	if err != nil {
		return err
	}
	attempt := random.UUID()
	body, err := json.Marshal(switchRequest{exported, attempt, must})
	if err != nil {
		return err
	}
	s.attempts.Store(attempt, nil)
	defer s.attempts.Delete(attempt)
	_, err = s.node.Proposer.AskLeader(ctx, leader, opSwitch, body)
	return replica.LeaderError(err, errs.BadRequest, errs.InvalidToken, errs.ApplicationBlocked)
}

func (s *Service) handleSwitch(ctx context.Context, from string, body []byte) ([]byte, error) {
	if !s.node.Proposer.Leading() {
		return nil, replica.ErrNotTheLeader
	}
	var in switchRequest
	if json.Unmarshal(body, &in) != nil {
		return nil, replica.PeerError(errs.BadRequest)
	}
	d, err := seal.ImportDraft(in.Draft, s.node.Proposer.OpenMessage)
	if err != nil {
		return nil, replica.PeerError(err)
	}
	defer d.Wipe()
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	wanted := func() bool {
		return string(s.askAll(ctx, peerTimeout, []string{from}, opWanted, []byte(in.Attempt))[0]) == "true"
	}
	if err := s.commit(ctx, d, in.Conditions, wanted); err != nil {
		return nil, replica.PeerError(err)
	}
	return nil, nil
}

func (s *Service) handleWanted(_ context.Context, _ string, attempt []byte) ([]byte, error) {
	_, waiting := s.attempts.Load(string(attempt))
	return json.Marshal(waiting)
}

// commit runs on the leader. It sends the new root key to the members and then commits the rekey.
// A member that does not receive the key seals itself when it applies the rekey.
//
// wanted reports whether the ceremony's node still waits for this attempt. It runs while other
// writes are held back, so a delayed request cannot take effect after the rekey was cancelled.
func (s *Service) commit(ctx context.Context, d *seal.Draft, must Conditions, wanted func() bool) error {
	if !s.node.Proposer.Leading() {
		return errs.NoLeader
	}
	exported, err := d.Export(s.node.Proposer.SealMessage)
	if err != nil {
		return err
	}
	s.sendRootKey(ctx, exported)
	testhook.At(testhook.RootKeyDistributed)
	err = s.node.Proposer.CommitRekey(ctx, d, func(v *replica.View) error {
		switch {
		case s.node.Machine.SharesRecord().Generation+1 != d.Record().Generation:
			return ErrSuperseded
		case v.SealRevision != must.Revision:
			return errs.Errorf(errs.Busy, "the seal was migrated during the rekey; nothing was changed, try again")
		case !wanted():
			return errNotWanted
		}
		return translate.Error(v.CheckCaller(must.Caller, must.Rights))
	})
	if d.InEffect(s.node.Machine.SharesRecord()) {
		return nil // this attempt or an earlier one succeeded
	}
	return err
}

// sendRootKey sends an exported draft to all members, and once more to those that did not confirm
// it. The second timeout starts after the first has expired, so one stall of the leader cannot use
// up both. Members that are sealed or refuse the connection fail at once and cause no delay.
func (s *Service) sendRootKey(ctx context.Context, exported []byte) {
	ids := s.members()
	var missing []string
	for i, response := range s.askAll(ctx, peerTimeout, ids, opExpect, exported) {
		if response == nil && ids[i] != s.node.Store.Identity().NodeID {
			missing = append(missing, ids[i])
		}
	}
	timeout := resendTimeout
	if deadline, ok := ctx.Deadline(); ok { // an absent member must not use up the time for the commit
		timeout = min(timeout, time.Until(deadline)-replica.WriteTimeout)
	}
	if timeout > 0 {
		s.askAll(ctx, timeout, missing, opExpect, exported)
	}
}

func (s *Service) handleExpect(_ context.Context, _ string, body []byte) ([]byte, error) {
	d, err := seal.ImportDraft(body, s.node.Proposer.OpenMessage)
	if err != nil {
		return nil, replica.PeerError(err)
	}
	defer d.Wipe()
	testhook.At(testhook.RootKeyReceived)
	return nil, s.expect(d)
}

// expect keeps the draft's root key in this node's memory until the rekey is applied.
func (s *Service) expect(d *seal.Draft) error {
	opened, err := s.node.Machine.Opened()
	if err != nil || opened.Expect(d) != nil {
		return errs.Sealed
	}
	return nil
}
