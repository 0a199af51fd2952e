package lease

import "errors"

// Errors returned by Lease.Valid when a node must not serve.
var (
	// ErrNoLease means that this node has no lease or that it has expired.
	ErrNoLease = errors.New("this node can't handle requests because it has no lease from the leader: use another " +
		"node, or try again")

	// ErrBehind means that the lease is valid but the caller's state is older than the lease
	// allows. A retry with newer state may succeed.
	ErrBehind = errors.New("this node hasn't caught up with the leader yet: try again")
)

// Errors returned by Holder.Grant. The holder keeps its previous lease.
var (
	// ErrUnknownNonce means that the grant matches no outstanding request. Either the request
	// predates a restart or unseal (see Life), or a later request was already granted.
	ErrUnknownNonce = errors.New("ignored a lease that matches no pending request from this node")

	// ErrLowerTerm means that the holder has already had a lease from a later leader.
	ErrLowerTerm = errors.New("ignored a lease from a node that is no longer the leader")

	// ErrLate means that the lease expired before the grant arrived.
	ErrLate = errors.New("the lease from the leader had already expired when it arrived")
)

// Errors returned by Grantor.
var (
	// ErrNotMember means that the sender is not allowed to hold a lease.
	ErrNotMember = errors.New("the requesting node can't get a lease because it isn't a member of the cluster")

	// ErrDeposed means that a voter is in a later term, so this leader grants no more leases.
	ErrDeposed = errors.New("this node can't grant leases because a newer election has started")

	// ErrStaleEcho means that a voter's reply (an Echo) does not count toward confirming
	// leadership. The reply is for another round, from a node that was not asked, or from an
	// earlier term.
	ErrStaleEcho = errors.New("ignored a voter's late response to an earlier leadership check")

	// ErrLaterTerm means that the command passed to Barrier was committed by a later leader. The
	// caller must ask that leader, because this Grantor does not know about leases granted in later
	// terms.
	ErrLaterTerm = errors.New("this node can't confirm that all nodes have the write, because a newer leader " +
		"committed it")
)
