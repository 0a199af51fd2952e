package raftstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
)

// Bootstrap makes this node the only voter of a new cluster and waits until it is the leader. Call
// it on the first node only. If ctx ends first, the cluster still exists and the caller can use
// WaitLeader. Errors: ErrBootstrapped, ErrClosed, the store's fatal error, ctx.Err().
func (s *Store) Bootstrap(ctx context.Context) error {
	if err := s.createCluster(); err != nil {
		return err
	}
	return s.WaitLeader(ctx)
}

// createCluster writes the initial cluster configuration and starts raft.
func (s *Store) createCluster() error {
	s.bootstrap.Lock()
	defer s.bootstrap.Unlock()
	s.mu.Lock()
	closing := s.closing
	s.mu.Unlock()
	switch {
	case s.Err() != nil:
		return s.Err()
	case closing:
		return ErrClosed
	case s.Bootstrapped():
		return ErrBootstrapped
	}
	err := runIsolated(func() error {
		if err := s.logStore.undoPartialBootstrap(); err != nil {
			return err
		}
		conf := s.opts.raftConfig(s.identity.NodeID, nil, s.log)
		return raft.BootstrapCluster(conf, s.logStore, s.logStore, s.snapshots, s.transport, raft.Configuration{
			Servers: []raft.Server{{
				Suffrage: raft.Voter,
				ID:       raft.ServerID(s.identity.NodeID),
				Address:  s.transport.LocalAddr(),
			}},
		})
	})
	switch {
	case s.Err() != nil:
		return s.Err()
	case errors.Is(err, raft.ErrCantBootstrap):
		return ErrBootstrapped
	case err != nil:
		return fmt.Errorf("writing the initial cluster state: %w", err)
	}
	return s.start()
}

// undoPartialBootstrap rolls back a bootstrap that was interrupted by a crash. Raft's bootstrap
// writes the term and then the first entry. With only the term on disk, raft would assume that the
// node belongs to a cluster and refuse to bootstrap again. A node that has voted does belong to a
// cluster, and is left alone.
func (r *logStore) undoPartialBootstrap() error {
	last, err := r.LastIndex()
	if err != nil || last > 0 {
		return err
	}
	term, err := r.GetUint64([]byte("CurrentTerm"))
	if errors.Is(err, logfile.ErrKeyNotFound) {
		return nil
	}
	if err != nil || term != 1 {
		return err
	}
	if _, err := r.GetUint64([]byte("LastVoteTerm")); !errors.Is(err, logfile.ErrKeyNotFound) {
		return err
	}
	return r.SetUint64([]byte("CurrentTerm"), 0)
}
