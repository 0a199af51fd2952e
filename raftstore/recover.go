package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"
)

// Recovery errors.
var (
	ErrMajoritySurvives = errors.New("recovery isn't needed because a majority of the voters survives: start them, " +
		"and then replace the lost nodes, or remove them with 'signet operator raft remove NODE_ID'")
	ErrNoDeadNodes = errors.New("no lost nodes were specified: enter their IDs on stdin, separated by spaces")
)

// Recovery is the data directory of a stopped node, opened to remove members that are permanently
// lost. The caller must close it.
type Recovery struct {
	store      *Store
	memberList *MemberList // member list read from disk; nil if the node never had peers
	config     raft.Configuration
	survivor   Survivor
}

// Survivor describes the data directory of a surviving node.
type Survivor struct {
	NodeID     string
	MemberList *MemberList // the node's latest member list
	Servers    []Server    // the node's latest raft configuration
	LastIndex  uint64      // last log index, possibly uncommitted
	LastTerm   uint64
	Snapshot   uint64 // the index of the newest snapshot
}

// OpenRecovery locks and verifies a data directory like Open, but opens no network port. RemoveDead
// later replays the log into the given state machine. Errors: ErrNotBootstrapped if there is no
// cluster state, and the errors of Open.
func OpenRecovery(o Options, m Machine) (*Recovery, error) {
	o.Listen = ""
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	// A directory without a node id has nothing to recover. Check now, before openFiles generates a
	// new id.
	if _, err := os.Stat(filepath.Join(o.Dir, nodeIDFile)); errors.Is(err, os.ErrNotExist) {
		return nil, ErrNotBootstrapped
	}
	s := &Store{
		opts: o, log: o.Logger, failed: make(chan struct{}), fatal: make(chan error, 1), stopped: make(chan struct{}),
	}
	s.leader.changed = make(chan struct{})
	s.fsm = &adapter{machine: m, fail: func(f *Fatal) { s.fail(f) }}
	if s.dir, err = openDataDir(o.Dir); err != nil {
		return nil, err
	}
	r := &Recovery{store: s}
	if err := r.open(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

func (r *Recovery) open() (err error) {
	s := r.store
	summary, index, err := s.openFiles()
	if err != nil {
		return err
	}
	// Refuse to recover from an incomplete raft log. The missing entries were acknowledged and may
	// include revocations, which must survive. Open would also reject the recovered directory.
	if err := s.dir.checkLogComplete(max(summary.Last, index)); err != nil {
		return err
	}
	if summary.Last == 0 && index == 0 {
		return ErrNotBootstrapped
	}
	if r.memberList, err = readMemberList(s.dir, s.opts.Level); err != nil {
		return err
	}
	r.survivor = Survivor{NodeID: s.identity.NodeID, MemberList: r.memberList, Snapshot: index}
	return r.scan()
}

// scan finds raft's latest configuration, in the newest snapshot or a later log entry. Earlier
// entries are skipped. If the snapshot came from the leader, those entries are outdated and the log
// has a gap after them.
func (r *Recovery) scan() error {
	metas, err := r.store.snapshots.List()
	if err != nil {
		return err
	}
	if len(metas) > 0 {
		r.config, r.survivor.LastIndex, r.survivor.LastTerm = metas[0].Configuration, metas[0].Index, metas[0].Term
	}
	last, err := r.store.logStore.LastIndex()
	if err != nil {
		return err
	}
	for i := r.survivor.LastIndex + 1; i <= last; i++ {
		var entry raft.Log
		if err := r.store.logStore.GetLog(i, &entry); err != nil {
			return err
		}
		if entry.Type == raft.LogConfiguration {
			r.config = raft.DecodeConfiguration(entry.Data)
		}
		r.survivor.LastIndex, r.survivor.LastTerm = entry.Index, entry.Term
	}
	for _, server := range r.config.Servers {
		r.survivor.Servers = append(r.survivor.Servers, Server{NodeID: string(server.ID), Voter: server.Suffrage == raft.Voter})
	}
	return nil
}

// Survivor describes the directory. The caller must not modify the result.
func (r *Recovery) Survivor() Survivor { return r.survivor }

// Plan is a dry run of RemoveDead. It returns the new raft configuration and member list. The list
// has the next cluster epoch, so recovered nodes reject peers that are still in the old epoch. If
// no voter is left, this node becomes a voter. This node must not be listed as dead. Errors:
// ErrNoDeadNodes, ErrNoMember, ErrMajoritySurvives.
func (r *Recovery) Plan(dead []string) ([]Server, *MemberList, error) {
	config, memberList, err := r.plan(dead)
	if err != nil {
		return nil, nil, err
	}
	var servers []Server
	for _, server := range config.Servers {
		servers = append(servers, Server{NodeID: string(server.ID), Voter: server.Suffrage == raft.Voter})
	}
	return servers, memberList, nil
}

func (r *Recovery) plan(dead []string) (raft.Configuration, *MemberList, error) {
	var none raft.Configuration
	self := raft.ServerID(r.survivor.NodeID)
	switch {
	case len(dead) == 0:
		return none, nil, ErrNoDeadNodes
	case r.memberList == nil:
		return none, nil, fmt.Errorf("%w: this is a standalone node, so it has no quorum to recover", ErrNoMember)
	case slices.Contains(dead, string(self)):
		return none, nil, fmt.Errorf("node %s is this node, so it can't be one of the lost nodes: run the recovery "+
			"on a surviving node", self)
	}
	gone := func(id raft.ServerID) bool { return slices.Contains(dead, string(id)) }
	var unknownIDs, servers []string
	for _, server := range r.config.Servers {
		servers = append(servers, string(server.ID))
	}
	for _, id := range dead {
		if r.memberList.Member(id) == nil && !slices.Contains(servers, id) {
			unknownIDs = append(unknownIDs, strconv.Quote(id))
		}
	}
	if len(unknownIDs) > 0 {
		return none, nil, fmt.Errorf("%w: %s (the members are %s)", ErrNoMember, strings.Join(unknownIDs, ", "), strings.Join(servers, ", "))
	}
	var config raft.Configuration
	voters, left := 0, 0
	for _, server := range r.config.Servers {
		voter := server.Suffrage == raft.Voter
		if voter {
			voters++
		}
		if gone(server.ID) {
			continue
		}
		if voter {
			left++
		}
		config.Servers = append(config.Servers, server)
	}
	if 2*left > voters {
		return none, nil, ErrMajoritySurvives
	}
	return r.withVote(config, left), r.nextMemberList(dead, left), nil
}

// withVote makes this node a voter if no voter is left.
func (r *Recovery) withVote(config raft.Configuration, voters int) raft.Configuration {
	if voters > 0 {
		return config
	}
	self := raft.ServerID(r.survivor.NodeID)
	config.Servers = slices.DeleteFunc(config.Servers, func(s raft.Server) bool { return s.ID == self })
	config.Servers = append(config.Servers, raft.Server{Suffrage: raft.Voter, ID: self, Address: raft.ServerAddress(self)})
	return config
}

// nextMemberList returns the member list with the dead nodes removed. It advances the epoch, unless an
// interrupted recovery already did.
func (r *Recovery) nextMemberList(dead []string, voters int) *MemberList {
	next := *r.memberList
	next.Members = slices.Clone(next.Members)
	changed := false
	for i := range next.Members {
		m := &next.Members[i]
		m.RejoinIndex = 0 // the entries that a survivor waits for may be lost, and the recovery sets the voters
		switch {
		case slices.Contains(dead, m.NodeID) && !m.Removed:
			m.Removed, changed = true, true
		case m.NodeID == r.survivor.NodeID && voters == 0 && m.Suffrage != Voter:
			m.Suffrage, changed = Voter, true
		}
	}
	if changed {
		next.Epoch++
		next.Version++
	}
	return &next
}

// RemoveDead permanently removes the dead nodes. It writes the member list, then replaces the raft
// log with one snapshot under the new configuration. The snapshot includes uncommitted entries.
// RemoveDead can be rerun after a crash at any step. Errors: those of Plan, a *Fatal from the state
// machine, file system errors.
func (r *Recovery) RemoveDead(dead []string) (*MemberList, error) {
	config, memberList, err := r.plan(dead)
	if err != nil {
		return nil, err
	}
	b, err := memberList.Marshal()
	if err != nil {
		return nil, err
	}
	// First record the recovery in recoveredFile. Another survivor with a shorter log may become
	// the leader, and without that file this node would then stop with ErrDiverged.
	last, err := r.store.logStore.LastIndex()
	if err != nil {
		return nil, err
	}
	if err := r.store.dir.replace(recoveredFile, encodeMark(max(last, r.store.snapshots.last.Load()))); err != nil {
		return nil, err
	}
	if err := r.store.dir.replace(memberListFile, b); err != nil {
		return nil, fmt.Errorf("writing the member list: %w", err)
	}
	s := r.store
	_, transport := raft.NewInmemTransport(raft.ServerAddress(s.identity.NodeID))
	err = runIsolated(func() error {
		return raft.RecoverCluster(s.opts.raftConfig(s.identity.NodeID, nil, s.log), s.fsm, s.logStore, s.logStore, s.snapshots, transport, config)
	})
	if cause := s.Err(); cause != nil { // the state machine failed, which RecoverCluster does not report
		return nil, cause
	}
	if err != nil {
		return nil, fmt.Errorf("rewriting the Raft configuration: %w", err)
	}
	r.memberList, r.config = memberList, config
	return memberList, nil
}

// Close unlocks the directory.
func (r *Recovery) Close() error {
	var err error
	if r.store.logStore != nil {
		err = r.store.logStore.db.Close()
	}
	r.store.dir.close()
	return err
}
