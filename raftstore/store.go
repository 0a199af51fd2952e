package raftstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
	"github.com/signet-kms/signet/raftstore/raftmetrics"
)

// Store is one node of the replicated log. All methods are safe for concurrent use.
type Store struct {
	opts      Options
	log       hclog.Logger
	dir       *dataDir
	identity  Identity
	logStore  *logStore
	snapshots *snapshots
	fsm       *adapter
	metrics   *raftmetrics.Sink
	transport raft.Transport
	port      *port  // listener for other nodes; nil if Options.Listen is empty
	peers     *peers // connections to other nodes; nil if Options.Listen is empty
	leases    *Leases

	node          atomic.Pointer[node] // running raft instance; nil until the node is part of a cluster
	appliedAtOpen atomic.Uint64        // lower bound on the log index that this node had applied in its previous run
	leader        leadership

	transferring atomic.Int64 // bootTime() reading at which a leadership transfer began to block writes; otherwise 0

	queue          queue // proposals waiting for raft
	pacer          *snapshotPacer
	appends        appendSizer
	enqueueTimeout time.Duration
	drainTimeout   time.Duration
	reserve        uint64 // free disk space, in bytes, required to accept a proposal
	space          spaceCache
	testWrite      diskCall[bool] // see testDisk

	failed   chan struct{} // closed after the first fatal error
	failure  error         // the first fatal error; set before the failed channel is closed
	failOnce sync.Once
	fatal    chan error // delivers the first fatal error to Fatal's caller; capacity 1

	stopped    chan struct{} // closed once raft has shut down
	background sync.WaitGroup

	closeOnce sync.Once
	closeErr  error

	mu        sync.Mutex // guards the closing field; never held while waiting for raft or the disk
	closing   bool
	proposals sync.WaitGroup // counts pending operations; none is added after Close begins

	bootstrap sync.Mutex // serializes Bootstrap and Join

	settingMembers sync.Mutex // held while SetMemberList compares and replaces the member list
}

// node is a running raft instance.
type node struct {
	// If raft were embedded, atomic.Pointer[node] would make every importer compile wrappers for all of its methods.
	raft *raft.Raft
	logs raft.LogStore // the log as raft reads it
	// shutdown calls Raft.Shutdown once and always returns that call's future. The future of a
	// second Raft.Shutdown call would not wait for raft's goroutines.
	shutdown func() raft.Future
}

// Open locks the data directory and restricts its permissions, loads or creates the node's
// identity, and verifies the log file and the newest snapshot. If there is cluster state, it
// restores m from the snapshot and starts raft. Later entries reach m only once there is a leader,
// so call WaitLeader and Barrier before reading m. The caller must close the store.
//
// Errors: ErrLocked, ErrUnfinished, ErrNodeID, ErrPortMissing, ErrIdentity, ErrLevel, ErrLogLost,
// ErrStorageFailed, a *Corruption, a *Fatal from m, file system errors.
func Open(o Options, m Machine) (*Store, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Store{
		opts:           o,
		log:            o.Logger,
		enqueueTimeout: enqueueTimeout,
		drainTimeout:   drainTimeout,
		reserve:        reserve,
		space:          spaceCache{start: time.Now()},
		failed:         make(chan struct{}),
		fatal:          make(chan error, 1),
		stopped:        make(chan struct{}),
	}
	s.leader.changed = make(chan struct{})
	s.leases = &Leases{store: s, wake: make(chan struct{}, 1)}
	s.leases.jumps.accept(s.leases.readClock())
	s.fsm = &adapter{machine: m, fail: func(f *Fatal) { s.fail(f) }}
	if s.dir, err = openDataDir(o.Dir); err != nil {
		return nil, err
	}
	if err := s.open(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// open is the part of Open that runs once the directory is locked.
func (s *Store) open() (err error) {
	summary, index, err := s.openFiles()
	if err != nil {
		return err
	}
	if err := s.dir.checkLogComplete(max(summary.Last, index)); err != nil {
		return err
	}
	s.pacer = &snapshotPacer{node: &s.node, snapshots: s.snapshots, log: s.log, least: s.opts.SnapshotThreshold}
	s.pacer.logged.Store(summary.BytesAfter(index))
	s.appliedAtOpen.Store(max(index, readApplied(s.dir)))
	s.logStore.applied = func() uint64 { return max(s.appliedAtOpen.Load(), s.Indexes().Applied) }
	if s.metrics, err = raftmetrics.Install(); err != nil {
		return err
	}
	if err := s.openTransport(); err != nil {
		return err
	}
	joined, err := s.Joined()
	if err != nil || summary.Last == 0 && index == 0 && !joined {
		return err
	}
	return s.start()
}

// openFiles opens and verifies the identity, log and snapshots of a locked directory. It returns a
// summary of the log and the index of the newest snapshot.
func (s *Store) openFiles() (summary logfile.Summary, index uint64, err error) {
	if err := s.dir.checkSeedFinished(); err != nil {
		return summary, 0, err
	}
	if s.identity, err = loadIdentity(s.dir, s.opts.NodeID); err != nil {
		return summary, 0, err
	}
	if s.logStore, summary, err = openLogStore(s.dir, s.fail); err != nil {
		return summary, 0, err
	}
	if s.snapshots, err = openSnapshots(s.dir, s.log); err != nil {
		return summary, 0, err
	}
	if index, err = s.snapshots.verify(); err != nil {
		return summary, 0, err
	}
	if err := summary.CheckContinues(index); err != nil {
		return summary, 0, &Corruption{File: s.logStore.path, Kind: ErrCorruptStore, Err: err}
	}
	return summary, index, nil
}

// openTransport opens the cluster port, or an in-memory transport if none is configured.
func (s *Store) openTransport() (err error) {
	if s.opts.Listen == "" {
		_, s.transport = raft.NewInmemTransport(raft.ServerAddress(s.identity.NodeID))
		return nil
	}
	if s.port, err = openPort(s.opts, s.dir, s.identity, s.log); err != nil {
		return err
	}
	s.peers = newPeers(s.port, s.leases)
	t := newTransport(s, raft.NetworkTransportConfig{
		Logger: newRaftLogger(s.log), MaxPool: 3, Timeout: rpcTimeout,
		MaxRPCsInFlight: 1, // disable pipelining, which can deadlock raft: see DESIGN.md
	})
	s.transport, s.fsm.committed = t, t.commits.committed
	return nil
}

// start runs raft on the state in the directory.
func (s *Store) start() error {
	notify := make(chan bool) // leadership changes; unbuffered, so raft waits until each is received
	conf := s.opts.raftConfig(s.identity.NodeID, notify, s.log)
	// Start with slightly longer timeouts, so that electIfSoleVoter can shorten them to the real
	// values. Shortening the heartbeat timeout makes raft check for a leader immediately.
	timings := raft.ReloadableConfig{
		TrailingLogs:      conf.TrailingLogs,
		SnapshotInterval:  conf.SnapshotInterval,
		SnapshotThreshold: conf.SnapshotThreshold,
		HeartbeatTimeout:  conf.HeartbeatTimeout,
		ElectionTimeout:   conf.ElectionTimeout,
	}
	conf.HeartbeatTimeout += time.Millisecond
	conf.ElectionTimeout += time.Millisecond
	rejoin, err := s.missingRejoinIndex()
	if err != nil {
		return err
	}
	if rejoin != 0 {
		conf.HeartbeatTimeout, conf.ElectionTimeout = noElection, noElection
	}

	// Cache recent entries: the leader reads each entry once per follower, and a follower reads it
	// once to apply it.
	recent, err := raft.NewLogCache(recentLogs, s.logStore)
	if err != nil {
		return err
	}
	s.snapshots.onCreated, s.logStore.appended = s.pacer.tookSnapshot, s.pacer.appended
	var r *raft.Raft
	logs := cachedLog{recent, s}
	err = runIsolated(func() (err error) {
		r, err = raft.NewRaft(conf, s.fsm, logs, s.logStore, s.snapshots, s.transport)
		return err
	})
	if r == nil {
		// Prefer the recorded fatal error: raft's own error omits the cause.
		if cause := s.Err(); cause != nil {
			return cause
		}
		return fmt.Errorf("starting raft: %w", err)
	}
	n := &node{raft: r, logs: logs, shutdown: sync.OnceValue(r.Shutdown)}
	s.node.Store(n)
	logLeaders(s.log, r)
	s.background.Go(func() { s.watchLeadership(r, notify) })
	leasing, stop := context.WithCancel(context.Background())
	go func() {
		<-s.stopped
		stop()
	}()
	s.background.Go(func() { s.leases.run(leasing) })
	s.background.Go(func() { s.watchLog(leasing) })
	s.background.Go(s.persistApplied)
	r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if state, ok := o.Data.(raft.RaftState); ok && state == raft.Shutdown {
			s.fail(ErrStopped)
		}
		return false
	}))
	if s.Err() != nil { // a fatal error occurred during startup, too early for s.fail to stop raft
		n.shutdown()
	}
	if rejoin != 0 {
		s.background.Go(func() { s.allowElectionsAt(r, rejoin, timings.HeartbeatTimeout) })
	} else if err := s.electIfSoleVoter(r, timings); err != nil {
		return err
	}
	s.pacer.update()
	return nil
}

// electIfSoleVoter makes a sole voter start an election now, instead of waiting one to two
// heartbeat timeouts for a leader that cannot exist. Elections are safe at any time. If the node
// has no cluster port, this method also checks that raft's configuration holds only this node.
func (s *Store) electIfSoleVoter(r *raft.Raft, timings raft.ReloadableConfig) error {
	future := r.GetConfiguration()
	if err := future.Error(); err != nil {
		return err
	}
	var voters int
	var member bool
	servers := future.Configuration().Servers
	for _, server := range servers {
		if server.Suffrage == raft.Voter {
			voters++
			member = member || string(server.ID) == s.identity.NodeID
		}
	}
	alone := member && voters == 1
	switch {
	case s.port == nil && len(servers) > 1:
		return fmt.Errorf("%w: the log in %s belongs to a cluster of %d nodes", ErrPortMissing, s.dir.path, len(servers))
	case s.port == nil && !member:
		return fmt.Errorf("%w: the Raft log in %s belongs to a cluster that doesn't include node %q",
			ErrIdentity, s.dir.path, s.identity.NodeID)
	case !alone: // other voters exist, so wait for a heartbeat or a normal election
		return nil
	}
	s.pacer.mu.Lock()
	defer s.pacer.mu.Unlock()
	return r.ReloadConfig(timings)
}

// Leases returns the node's lease manager.
func (s *Store) Leases() *Leases { return s.leases }

// Identity returns the node's identity.
func (s *Store) Identity() Identity { return s.identity }

// Bootstrapped reports whether this node holds cluster state.
func (s *Store) Bootstrapped() bool { return s.node.Load() != nil }

// Indexes are positions in raft's log; 0 precedes the first entry. They can be ahead of the state machine's own index,
// because they count raft's internal entries and entries still being applied.
type Indexes struct {
	Commit       uint64 // newest entry known to be committed
	Applied      uint64 // newest entry handed to the state machine
	LastSnapshot uint64 // newest entry covered by a snapshot on disk
}

// Indexes returns the current log positions.
func (s *Store) Indexes() Indexes {
	i := Indexes{LastSnapshot: s.snapshots.last.Load()}
	if r := s.node.Load(); r != nil {
		i.Commit, i.Applied = r.raft.CommitIndex(), r.raft.AppliedIndex()
	}
	return i
}

// Fatal delivers one error if the node must stop: a *Fatal from the state machine,
// ErrStorageFailed, a *Corruption found while reading the log, or ErrStopped. The store has then
// stopped participating in the cluster; close it and exit. Nothing is delivered after Close.
func (s *Store) Fatal() <-chan error { return s.fatal }

// Err returns the error that Fatal delivers, or nil if there is none.
func (s *Store) Err() error {
	select {
	case <-s.failed:
		return s.failure
	default:
		return nil
	}
}

// fail records the first fatal error and stops raft. It is called from raft's
// goroutines, so it does not wait for them.
func (s *Store) fail(err error) {
	s.mu.Lock()
	closing := s.closing
	s.mu.Unlock()
	if closing { // errors are expected during Close
		return
	}
	s.failOnce.Do(func() {
		s.log.Error("stopping the node because of a fatal Raft error", "error", err)
		s.failure = err
		close(s.failed)
		s.fatal <- err
		if r := s.node.Load(); r != nil {
			// Shut down in a new goroutine, because our caller may be holding raft's locks.
			go r.shutdown()
		}
	})
}

// Close waits a few seconds for pending proposals, stops raft and unlocks the directory. It also
// waits for any running state machine method. Calling Close again returns the first call's result.
func (s *Store) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.close() })
	return s.closeErr
}

func (s *Store) close() error {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()

	var err error
	if r := s.node.Load(); r != nil {
		s.drain()
		stopping := r.shutdown()
		if s.port != nil {
			// Close the connections first, or raft would wait for each RPC to an unreachable peer
			// to time out.
			s.port.close()
		}
		err = stopping.Error()
	}
	// If raft shut itself down, its goroutines may still be running. Stop them from calling the
	// state machine.
	s.fsm.stop()
	close(s.stopped)
	s.background.Wait()
	s.leader.set(false, 0)
	if s.port != nil {
		if t, ok := s.transport.(raft.WithClose); ok {
			err = errors.Join(err, t.Close())
		}
		s.port.close()
		s.peers.close()
	}
	if s.logStore != nil {
		err = errors.Join(err, s.logStore.db.Close())
	}
	s.dir.close()
	return err
}

// drain waits, up to a timeout, for pending proposals to finish. Call it before stopping raft,
// because a raft shutdown drops queued entries without resolving their futures.
func (s *Store) drain() {
	done := make(chan struct{})
	go func() {
		s.proposals.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-s.failed:
	case <-time.After(s.drainTimeout):
	}
}
