package transit

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// StateRequest puts one version into another state.
type StateRequest struct {
	Version int64  // or, of an issuer's key, KID
	KID     string // "" of a transit key
	State   string
	Reason  string // for the audit log, at most MaxReason bytes
}

// MaxReason is how long a reason may be, in bytes.
const MaxReason = 256

// Need is what it takes: a destroyed version does not come back.
func (r *StateRequest) Need() policy.Capability {
	if r.State == string(state.Destroyed) {
		return policy.Update | policy.Sudo
	}
	return policy.Update
}

// Check refuses what is wrong whatever the version, and notes what is asked for.
func (r *StateRequest) Check(a *gate.Admission) error {
	if state.VersionState(r.State).Known() {
		a.Note("state", r.State)
	}
	if r.Reason != "" && len(r.Reason) <= MaxReason {
		a.Note("reason", r.Reason)
	}
	switch {
	case r.State == "":
		return errs.Errorf(errs.BadRequest, "'state' is missing; use one of %v", state.VersionStates())
	case !state.VersionState(r.State).Known():
		return errs.Errorf(errs.BadRequest, "%s is no state; use one of %v", state.Quote(r.State), state.VersionStates())
	case len(r.Reason) > MaxReason:
		return errs.Errorf(errs.BadRequest, "'reason' has at most %d bytes", MaxReason)
	}
	return nil
}

// SetKeyState puts a version of a transit key into another state. It needs update,
// and for destroyed sudo too: that one is for good.
//
// Errors: errs.KeyNotFound, errs.KeyDeleted, errs.KeyBound, errs.BadRequest,
// errs.VersionTooNew, errs.VersionTooOld, errs.BadTransition.
func (s *Service) SetKeyState(ctx context.Context, c *node.Call, ref KeyRef, req StateRequest) (KeyInfo, error) {
	result, err := s.node.Write(ctx, c, node.Verb{Operation: "transit/keys/state", Need: req.Need()}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		if err := req.Check(a); err != nil {
			return nil, err
		}
		k, err := FindKey(c, ref, errs.KeyNotFound)
		if err == nil {
			err = CheckUsable(k)
		}
		if err != nil {
			return nil, err
		}
		switch n := req.Version; {
		case n <= 0:
			return nil, errs.Errorf(errs.BadRequest, "'version' is missing or not positive")
		case n > int64(k.Latest):
			return nil, errs.Errorf(errs.VersionTooNew, "the key %s has no version %d yet; the latest is %d", k.Name, n, k.Latest)
		case n < int64(k.MinAvailable):
			return nil, errs.Errorf(errs.VersionTooOld, "version %d of the key %s was trimmed; the oldest is %d", n, k.Name, k.MinAvailable)
		}
		v, err := findVersion(c, k, uint32(req.Version))
		if err != nil {
			return nil, err
		}
		cmd, err := req.Command(a, k, v)
		return cmd, s.AwaitRefusedMove(ctx, c, err)
	})
	if err != nil {
		return KeyInfo{}, err
	}
	s.EvictGone()
	if k, ok := result.(*state.Key); ok && req.State == string(state.Compromised) {
		WarnOfCopies(c, c.View.Version(k.Mount, k.Name, uint32(req.Version)))
	}
	return s.written(c, ref, result)
}

// AwaitRefusedMove returns err. A refusal that names the state of a version waits for the
// revocation barrier first: scripts take "it is suspended already" for "done".
func (s *Service) AwaitRefusedMove(ctx context.Context, c *node.Call, err error) error {
	if err = translate.Error(err); errors.Is(err, errs.BadTransition) {
		return s.node.AfterBarrier(ctx, c, err)
	}
	return err
}

// Command makes the command, if v may go that way. Error: errs.BadTransition.
func (r *StateRequest) Command(a *gate.Admission, k *state.Key, v *state.KeyVersion) (state.Command, error) {
	a.Record.KeyVersion, a.Record.KID = v.Number, v.KID
	a.Note("from", string(v.State))
	if err := k.CheckMove(v, state.VersionState(r.State)); err != nil {
		return nil, err
	}
	return &state.SetVersionState{Mount: k.Mount, Name: k.Name, Issuer: k.Issuer, Number: v.Number, State: state.VersionState(r.State)}, nil
}
