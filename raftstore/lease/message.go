package lease

// Life is a random id that a node picks each time it starts or is unsealed. It must never repeat.
// Starting or unsealing can reset the node's state to an older snapshot, so the leader must not
// rely on a [Report] from an earlier Life.
type Life uint64

// Nonce identifies one request. It is never reused.
type Nonce struct {
	Life Life
	Seq  uint64
}

// Request asks the leader for a lease. Like Report, it also carries the holder's state index.
type Request struct {
	Nonce Nonce
	Index uint64
	Wall  int64 // the holder's wall clock in Unix nanoseconds
}

// Report tells the leader that a lease holder has applied the log up to Index. The holder promises
// that every view of the state that it loads from now on is at Index or later, until it restarts or is
// unsealed again (see [Life]).
type Report struct {
	Life  Life
	Index uint64
}

// Grant is the response to a Request.
type Grant struct {
	Holder   string // the requesting node
	Nonce    Nonce  // copied from the request
	Term     uint64 // the leader's term
	MinIndex uint64 // the holder may serve only after applying the log up to this index
}

// RoundNonce identifies a [Round] by term and sequence number. The pair is unique, because a term
// has only one leader.
type RoundNonce struct {
	Term uint64
	Seq  uint64
}

// Round is an attempt by the leader to confirm its leadership by asking the voters for their terms.
type Round struct {
	Nonce RoundNonce
	Ask   []string // voters that have not answered yet, which may include the leader
}

// Echo is a voter's answer to a [Round]: its current raft term. The voter must read the term after
// the leader's request arrives, and must not have voted in any later term.
type Echo struct {
	Round RoundNonce
	Term  uint64
}

// Command identifies a log entry by its index and the term of the leader that appended it.
type Command struct {
	Term  uint64
	Index uint64
}
