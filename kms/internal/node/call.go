package node

import (
	"context"
	"net/netip"
	"strings"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Origin describes a request before authentication.
type Origin struct {
	RequestID string
	Method    string // HTTP method
	Path      string // the policy path: without /v1/, cleaned
	Remote    string // the peer's IP address
}

// Call is one request in progress: its origin, its caller, and the view of the state on which it is
// decided. It is not safe for concurrent use.
type Call struct {
	Origin

	// Set by the transport.
	Client  context.Context // canceled when the client disconnects; may be nil
	Streams bool            // the request may take up to maxStream
	Once    *stored.Once    // set through Idempotent; nil without an idempotency key

	// The state on which the request is decided.
	View          *replica.View
	Fenced        bool   // View includes every write acknowledged before the call; see Fence
	missed        bool   // the response reports a missing record; see NeedsLatest
	servingPeriod uint64 // Replica.ServingPeriod at Begin; detects a seal during the call
	deferAudit    bool   // proceed even if the audit log is unwritable

	// Authentication.
	Caller      policy.Caller
	Token       *stored.Token // nil if unauthenticated, and for the node's own calls
	Login       Login         // credentials sent in place of a token, or nil
	UseConsumed bool          // the request consumed one use of a limited token or secret id
	RateChecked bool          // the request was counted against the caller's quotas
	authView    *replica.View // the view in which the caller was last checked; nil until this attempt checks it
	useErr      error         // error from consuming a token or secret id use; see Reauthenticate

	// Details of a failed authentication, for the audit record.
	RefusalFields map[string]string // describes refused credentials
	refusedToken  *stored.Token     // a known token that was refused, for example for its address

	// Preconditions of the response, which Confirm checks again.
	Profile    *stored.Profile      // the profile used to issue JWTs, or nil
	Accepted   []*stored.KeyVersion // see AcceptsWith
	produced   []*stored.KeyVersion // see ProducesWith
	needs      policy.Capability    // capabilities required on Path
	conditions []condition          // see Require

	// Output for the response.
	Warnings      []string
	MinorWarnings []string            // warnings that are sent only if the response has a body anyway
	Replayed      bool                // the result is that of an earlier request with the same idempotency key
	barrier       machine.BarrierWait // see Everywhere
}

// Begin starts an unauthenticated call on the current view of the state. The node must hold a
// serving lease from the leader, and its state must have reached the index that the lease requires.
// See raftstore/lease.
//
// Errors: errs.NotInitialized, errs.Sealed, errs.NoLeader, errs.NoLease, errs.AuditUnavailable.
func (n *Node) Begin(o Origin) (*Call, error) {
	c, err := n.BeginUnaudited(o)
	if err != nil {
		return nil, err
	}
	if err := n.Audit.Err(); err != nil {
		return nil, translate.Error(err)
	}
	c.deferAudit = false
	return c, nil
}

// BeginUnaudited is like Begin but succeeds while the audit log is unwritable; records are written
// once it recovers. It exists so that a node can always be sealed.
func (n *Node) BeginUnaudited(o Origin) (*Call, error) {
	serving, v := n.Replica.ServingPeriod.Load(), n.Replica.View()
	if v == nil {
		if err := n.Replica.CheckInitialized(); err != nil {
			return nil, err
		}
		return nil, errs.Sealed
	}
	if serving == 0 || n.Replica.Sealing.Load() {
		return nil, errs.Sealed
	}
	v, err := n.Replica.LeasedView(v)
	if err != nil {
		return nil, err
	}
	return &Call{Origin: o, View: v, servingPeriod: serving, deferAudit: true}, nil
}

// BeginAsNode starts a call with root rights for the node's own background work. name is the
// caller's display name in the audit log.
func (n *Node) BeginAsNode(name, method, path string) (*Call, error) {
	c, err := n.Begin(Origin{RequestID: random.UUID(), Method: method, Path: path})
	if err == nil {
		c.Caller = policy.Caller{Root: true, DisplayName: name}
		c.Fenced = true // a leader applies all earlier entries before it accepts writes
	}
	return c, err
}

// Now returns the time, in Unix nanoseconds, for checking and setting token expiry. It is never
// before replicated time, so setting the clock back does not revive expired tokens.
func (c *Call) Now() int64 { return max(clock.Now().UnixNano(), c.View.Time) }

// ReleaseState drops the call's reference to the decrypted state, keeping only its index. The seal
// operation calls it so that the garbage collection after sealing can free the state. Scanning a
// state that is still referenced would also take as long as encrypting it.
func (c *Call) ReleaseState() {
	empty := &replica.View{State: state.New()}
	empty.Index = c.View.Index
	c.View, c.authView = empty, empty
}

// Source returns the address or network by which per-client limits count the request.
func (o *Origin) Source() string { return sourceOf(o.Remote) }

// sourceOf returns an IPv4 address unchanged and reduces an IPv6 address to its /64, because one
// host can use every address in it.
func sourceOf(remote string) string {
	if strings.IndexByte(remote, ':') < 0 {
		return remote
	}
	addr, err := netip.ParseAddr(remote)
	if err != nil || addr.Is4In6() {
		return remote
	}
	net, err := addr.WithZone("").Prefix(64)
	if err != nil {
		return remote
	}
	return net.String()
}
