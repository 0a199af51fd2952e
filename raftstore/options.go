package raftstore

import (
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// MaxEntry is the largest entry that Enqueue accepts, in bytes. Larger entries would delay
// heartbeats, which share raft's connections.
const MaxEntry = raft.SuggestedMaxDataSize

const (
	// enqueueTimeout bounds how long raft may take to accept one batch. Raft accepts entries
	// between log writes, so this expires only if the disk or the state machine stalls.
	enqueueTimeout = 5 * time.Second

	// drainTimeout bounds how long Close waits for pending proposals.
	drainTimeout = 5 * time.Second

	// reserve is the disk space, in bytes, kept for raft's own writes. Below that, the store
	// rejects new entries rather than risk a failed write, which would stop the node.
	reserve = 8 << 20

	// recentLogs is the number of entries cached in memory, twice raft's batch size. Most entries
	// are under 2 KiB.
	recentLogs = 128

	// keepSnapshots is the number of snapshots kept on disk. Only the newest is read; the other is
	// for manual recovery from disk damage.
	keepSnapshots = 2
)

// Options configures a Store. Only Dir is required.
type Options struct {
	// Dir is the data directory. Open makes it 0700 and every file in it 0600.
	Dir string

	// NodeID is the node's permanent name in the cluster: up to 128 letters, digits, '.', '_' and
	// '-'. If empty, the stored id is used, or a random one for a new directory.
	NodeID string

	// Address is the host:port at which other nodes reach the cluster port. It is empty if there is
	// no port.
	Address string

	// Listen is the host:port on which the cluster port listens. If empty, no port is opened and
	// the node is a single-node cluster.
	Listen string

	// Level is the highest cluster feature level that the caller supports. A member list with a
	// higher level is rejected with ErrLevel.
	Level uint64

	// Dev shortens the heartbeat and election timeouts from 500 ms to 50 ms, for tests. It triples the CPU
	// time of an idle node, and a sole voter does not need it to elect itself at once.
	Dev bool

	// AcceptClockJumps makes a single voter use its wall clock immediately, however far it has jumped.
	AcceptClockJumps bool

	// Logger receives messages for the operator. The store keeps the logger's name as it is. If
	// Logger is nil, nothing is logged.
	Logger hclog.Logger

	// SnapshotThreshold is the minimum number of log entries between snapshots. The default is
	// 8192. The store waits for more entries if the state is large (see snapshotThreshold).
	SnapshotThreshold uint64

	// SnapshotInterval is how often to check whether a snapshot is due. Each wait lasts one to two
	// intervals. The default of 5 s keeps the replay after a crash short even under heavy writes.
	SnapshotInterval time.Duration

	// TrailingLogs is the number of log entries that compaction keeps, so that a slightly lagging
	// follower can catch up without a snapshot. The default is 512. A leader keeps up to
	// maxHeldLogs more for a follower that is still accepting appends.
	TrailingLogs uint64

	// commitTimeout is the idle time after which raft resends the commit index. The default is
	// raft's 50 ms. Followers normally learn the index sooner, from commitNotifier.
	commitTimeout time.Duration

	// electionTimeout replaces the heartbeat, election, and leader lease timeouts in tests.
	electionTimeout time.Duration

	// Now returns the wall clock time. Members compare their times to detect a wrong clock. The
	// default is time.Now.
	Now func() time.Time
}

// The patterns leave lengths to their callers, because compiling a count costs every start milliseconds.
var (
	nodeIDPattern  = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
	addressPattern = regexp.MustCompile(`^[!-~]*$`)
)

func validID(id string) bool { return len(id) <= 128 && nodeIDPattern.MatchString(id) }

// validAddress restricts addresses to characters that survive a round trip through a snapshot's
// JSON metadata.
func validAddress(address string) bool {
	return len(address) <= 255 && addressPattern.MatchString(address)
}

// withDefaults validates o and fills in all defaults except the node id.
func (o Options) withDefaults() (Options, error) {
	if o.Dir == "" {
		return o, errors.New("no data directory: set data_dir in the configuration")
	}
	if o.NodeID != "" && !validID(o.NodeID) {
		return o, fmt.Errorf("%w %q: use up to 128 letters, digits, '.', '_', and '-', starting with a letter or "+
			"digit", ErrNodeID, o.NodeID)
	}
	if !validAddress(o.Address) {
		return o, fmt.Errorf("bad address %q: use host:port", o.Address)
	}
	if o.SnapshotThreshold == 0 {
		o.SnapshotThreshold = 8192
	}
	if o.SnapshotInterval == 0 {
		o.SnapshotInterval = 5 * time.Second
	}
	if o.TrailingLogs == 0 {
		o.TrailingLogs = 512
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return o, nil
}

// raftConfig builds raft's configuration from o. PreVote stays enabled, as is raft's default.
func (o Options) raftConfig(nodeID string, notify chan<- bool, logger hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(nodeID)
	c.NotifyCh = notify
	c.Logger = newRaftLogger(logger)
	c.NoLegacyTelemetry = true
	c.SnapshotThreshold = o.SnapshotThreshold
	c.SnapshotInterval = o.SnapshotInterval
	c.TrailingLogs = o.TrailingLogs

	if o.commitTimeout != 0 {
		c.CommitTimeout = o.commitTimeout
	}

	// A follower starts an election after one to two heartbeat timeouts without a leader. See
	// DESIGN.md, "How long an election takes".
	c.HeartbeatTimeout, c.ElectionTimeout = o.heartbeat(), o.heartbeat()

	// Buffer raft's apply channel, so that raft can batch entries that are submitted one at a time.
	// Without the buffer, each entry would be written and synced separately (BenchmarkPropose: 2.5
	// ms per entry instead of 0.15 ms).
	c.BatchApplyCh = true

	if o.Dev {
		c.LeaderLeaseTimeout = 25 * time.Millisecond
	}
	if o.electionTimeout != 0 {
		c.LeaderLeaseTimeout = o.electionTimeout
	}
	return c
}

// heartbeat returns how long a follower waits for the leader before it starts an election.
func (o Options) heartbeat() time.Duration {
	if o.electionTimeout != 0 {
		return o.electionTimeout
	}
	if o.Dev {
		return 50 * time.Millisecond
	}
	return 500 * time.Millisecond
}
