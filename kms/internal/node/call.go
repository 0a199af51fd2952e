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
)

// Origin is what a transport knows of a request before it is authenticated.
type Origin struct {
	RequestID string
	Method    string // of HTTP
	Path      string // the policy path: without /v1/, cleaned
	Remote    string // the peer's IP address
}

// Call is one request under way: where it came from, who asks, and the one view
// of the state that decides all of it. It is used by one goroutine.
type Call struct {
	Origin
	Caller   policy.Caller
	Warnings []string        // for the answer
	Asides   []string        // warnings that do not turn an answer without a body into one with a body
	Client   context.Context // ends when the client hangs up; nil: nobody knows

	View          *replica.View
	known         *replica.View // in which the caller was looked up last; nil: in none for this decision
	serving       uint64        // the serving period in which the view was taken
	Token         *state.Token
	Login         Login             // what was shown instead of a token; nil for a token
	needs         policy.Capability // that policy gave at Path: see Confirm
	Fenced        bool              // the view has all that was acknowledged before the call: see fence and BeginAt
	missed        bool              // the answer says that something is not there: see doubts
	Counted       bool              // the uses of what was shown are limited, and one was spent on this request
	useErr        error             // why no use could be counted: see Reauthenticate
	RateChecked   bool              // the token's rate limits were asked
	seen          *state.Token      // a live token that was refused for where it came from
	RefusalFields map[string]string // of credentials that were refused, for the record
	late          bool              // works even while the audit log cannot be written
	Streams       bool              // may take hours: see maxStream

	used     []*state.KeyVersion // versions that made something for the answer: see uses
	Accepted []*state.KeyVersion // versions that decrypted or verified something for it
	Profile  *state.Profile      // by which tokens were issued for the answer; nil: none were

	conditions []condition // see requires

	Once     *state.Once // nil: see Idempotent
	Replayed bool        // an earlier request did the write, and its result is told again

	barrier machine.BarrierWait // of a write
}

// Begin takes the view that the whole request is decided on, before
// authentication. It fails on a node that may not answer: errs.NotInitialized,
// errs.Sealed, errs.NoLeader, errs.AuditUnavailable.
//
// A node serves under a lease, on a state that is not older than the lease allows:
// see raftstore/lease. An unsealed node that has none answers errs.NoLease.
func (n *Node) Begin(o Origin) (*Call, error) {
	c, err := n.BeginUnaudited(o)
	if err != nil {
		return nil, err
	}
	if err := n.Audit.Err(); err != nil {
		return nil, translate.Error(err)
	}
	c.late = false
	return c, nil
}

// BeginUnaudited is Begin for what must work even while the audit log cannot be
// written, and is recorded when it can be: sealing the node.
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
	return &Call{Origin: o, View: v, serving: serving, late: true}, nil
}

// Source is what counts as one source: see sourceOf.
func (o *Origin) Source() string { return sourceOf(o.Remote) }

// BeginAsNode begins a request that the node makes by itself, under a name that stands
// in its records.
func (n *Node) BeginAsNode(name, method, path string) (*Call, error) {
	c, err := n.Begin(Origin{RequestID: random.UUID(), Method: method, Path: path})
	if err == nil {
		c.Caller = policy.Caller{Root: true, DisplayName: name}
		c.Fenced = true // by the leader itself, which opened its epoch on all there was
	}
	return c, err
}

// sourceOf is what counts as one source: an IPv4 address, and for IPv6 the /64,
// of which one host can have every address.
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

// Now is the time by which tokens are accepted and given their end: a clock that
// was set back brings none to life again.
func (c *Call) Now() int64 { return max(clock.Now().UnixNano(), c.View.Time) }

// ReleaseState leaves the call that seals an empty state with the index for its answer.
// The real one would survive the seal's collection, in clear, and marking it would take
// as long as encrypting it.
func (c *Call) ReleaseState() {
	empty := &replica.View{State: state.New()}
	empty.Index = c.View.Index
	c.View, c.known = empty, empty
}
