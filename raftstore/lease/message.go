package lease

// Life identifies one serving period of a node and must never repeat. The caller picks a random
// value for each process start and each unseal, because the state may then restart from an older
// snapshot.
type Life uint64

// Nonce identifies one request. It is never reused.
type Nonce struct {
	Life Life
	Seq  uint64
}

// At is the log position of one version of the state. Both fields must come from the same version.
type At struct {
	Index   uint64 // last command applied
	Barrier uint64 // last applied command that needs a revocation barrier; at most Index
}

// Request asks the leader for a lease. Like Report, it also carries the holder's state index.
type Request struct {
	Nonce Nonce
	Index uint64
	Wall  int64 // the holder's wall clock in Unix nanoseconds
}

// Report makes two promises to the leader, which hold for the rest of this Life. New client
// requests see the state at Index or later. And if a command up to Index needs a revocation
// barrier, Valid rejects every state that lacks the command.
type Report struct {
	Life  Life
	Index uint64
}

// Grant is the response to a Request.
type Grant struct {
	Holder   string // the requesting node
	Nonce    Nonce  // copied from the request
	Term     uint64 // the leader's term
	MinIndex uint64 // lowest index that the holder may serve from
}

// RoundNonce identifies one round of echoes. A term has only one leader, so the pair is unique.
type RoundNonce struct {
	Term uint64
	Seq  uint64
}

// Round describes a round of echoes in progress.
type Round struct {
	Nonce RoundNonce
	Ask   []string // voters that have not answered yet, which may include the leader
}

// Echo is a voter's answer to a round: its current raft term. The voter must read the term after
// the leader's request arrives. The term must be at least as high as that of any vote it has sent.
type Echo struct {
	Round RoundNonce
	Term  uint64
}

// Command identifies a log entry by its index and the term of the leader that appended it.
type Command struct {
	Term  uint64
	Index uint64
}
