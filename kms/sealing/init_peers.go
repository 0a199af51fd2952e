package sealing

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/members"
)

// Nodes that list each other in retry_join make at most one cluster. A node announces its attempt
// first, asks its peers second, and withdraws the announcement only after its outcome is visible. Of
// two attempts at once, at least one therefore sees the other. Both may, and then neither goes on.

// unfinishedInit is the attempt of a node whose init has ended after it started raft. Its entry may
// still commit, and the node cannot join another cluster.
const unfinishedInit = "unfinished"

// InitStatus reports whether the node is initialized, or about to be. It does not block.
func (s *Service) InitStatus() wire.InitStatus {
	attempt := s.initAttempt.Load() // first, or an init could finish between the two reads, and show in neither
	switch {
	case s.replica.Initialized():
		return wire.InitStatus{Initialized: true}
	case attempt != nil:
		return wire.InitStatus{Attempt: *attempt}
	case s.store.Bootstrapped():
		return wire.InitStatus{Attempt: unfinishedInit}
	}
	return wire.InitStatus{}
}

var errInitNotAtNode = errs.Errorf(errs.BadRequest, "this node is configured to join a cluster (retry_join), so only a caller on the node itself can initialize it: "+
	"run 'signet operator init' on the node's machine, without a proxy, against 127.0.0.1 or the single address that it listens on")

// checkPeers returns errs.BadRequest if a node that retry_join lists may have a cluster, or if those
// nodes disagree with this node's clock.
func (s *Service) checkPeers(ctx context.Context, attempt string) error {
	if len(s.cfg.Peers) == 0 {
		return nil
	}
	var answers []members.PeerStatus
	for a := range s.members.AskPeers(ctx) {
		answers = append(answers, a)
	}
	slices.SortFunc(answers, func(a, b members.PeerStatus) int { return cmp.Compare(a.Index, b.Index) })
	if err := judgePeers(answers, attempt); err != nil {
		return err
	}

	err := s.members.CheckClockWithPeers(ctx)
	if err == nil {
		return nil
	}
	return cmp.Or(unresolvedPeer(err), refuseInit("%v", err))
}

// judgePeers returns the weightiest reason against an attempt, or nil. The node recognizes its own
// answer by the attempt, since it cannot know all its names.
func judgePeers(answers []members.PeerStatus, attempt string) error {
	var cluster, other, unresolved, silent error
	listed := false
	for _, a := range answers {
		switch {
		case a.Err != nil:
			unresolved = cmp.Or(unresolved, unresolvedPeer(a.Err))
			silent = cmp.Or(silent, refuseInit("it can't check whether %s is already initialized: %v; start that node, or if it is gone permanently, remove it from retry_join and restart this node", a.Address, a.Err))
		case a.Initialized:
			cluster = cmp.Or(cluster, refuseInit("%s is already initialized; put a join token of that cluster into this node's join_token_file", a.Address))
		case a.Attempt == attempt:
			listed = true
		case a.Attempt != "":
			other = cmp.Or(other, refuseInit("initialization has already begun at %s; if it fails, run 'signet operator init' again on that node only", a.Address))
		}
	}
	if err := cmp.Or(cluster, other, unresolved, silent); err != nil || listed {
		return err
	}
	// The listed nodes have another list, so they may not ask this node before their own init.
	return refuseInit("retry_join doesn't list this node; initialize one of the listed nodes, or list every node's address in retry_join on all nodes")
}

// unresolvedPeer returns the rejection for a peer whose name doesn't resolve, or nil if err has another cause. The peer
// may be this node itself, because a new Pod's name can take half a minute to appear in DNS.
func unresolvedPeer(err error) error {
	lookup, ok := errors.AsType[*net.DNSError](err)
	if !ok {
		return nil
	}

	return errs.WithSubcode(wire.SubcodePeerUnresolved, refuseInit("it can't resolve the host name %s (%s); a new "+
		"name can take a while to appear in DNS, so it is safe to try again; if the error persists, check that the "+
		"node is running, and that retry_join has its correct name", lookup.Name, lookup.Err))
}

func refuseInit(format string, args ...any) error {
	return errs.Errorf(errs.BadRequest, "nothing was initialized: this node is configured to join a cluster (retry_join), and "+format, args...)
}
