package members

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/clusterca"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore"
)

// Limits of a standing join token.
const (
	maxStandingReplicas = 64
	maxStandingTTL      = 10 * 365 * 24 * time.Hour
)

// CreateStandingJoinToken creates a join token with which each listed node joins, and replaces its
// silent predecessor. The nodes may be members already. Such a token can remove a member, so it has a
// path of its own: the caller needs the update and sudo capabilities on
// sys/storage/raft/standing-join-token. Errors: errs.BadRequest, errs.ClusterLevel.
func (s *Service) CreateStandingJoinToken(ctx context.Context, c *node.Call, req wire.StandingJoinTokenRequest) (*wire.StandingJoinTokenData, error) {
	t, text, err := s.createJoinToken(ctx, c, "sys/storage/raft/standing-join-token", func(_ *raftstore.MemberList, now time.Time) (clusterstate.JoinToken, error) {
		t, err := s.standingTerms("node_ids", req.NodeIDs, req.NonVoter.Value)
		switch ttl := req.TTL.Value; {
		case err != nil || ttl == 0:
		case ttl < time.Minute || ttl > maxStandingTTL:
			err = fmt.Errorf("%w: a standing join token's ttl must be between one minute and ten years, not %v; omit "+
				"ttl for a token that doesn't expire", errs.BadRequest, ttl)
		default:
			t.Expire = now.Add(ttl).UnixNano()
		}
		return t, err
	})
	if err != nil {
		return nil, err
	}
	return &wire.StandingJoinTokenData{JoinToken: text, ID: t.ID, NodeIDs: t.Nodes, NonVoter: req.NonVoter.Value, ExpiresAt: expiryOf(t)}, nil
}

// standingTerms returns a standing token for the nodes in the given field of a request, without id and hash.
func (s *Service) standingTerms(field string, nodes []string, replicas bool) (t clusterstate.JoinToken, err error) {
	t = clusterstate.JoinToken{Nodes: slices.Compact(slices.Sorted(slices.Values(nodes))), Suffrage: suffrageOf(replicas), Expire: clusterstate.NoExpiry}
	limit := maxVoters
	if replicas {
		limit = maxStandingReplicas
	}
	switch {
	case len(nodes) == 0 || slices.ContainsFunc(nodes, func(id string) bool { return !memberID.MatchString(id) }):
		err = fmt.Errorf("%w: %s must list one or more node IDs, each consisting of %s",
			errs.BadRequest, field, memberIDRule)
	case len(t.Nodes) > limit:
		err = fmt.Errorf("%w: %s lists %d nodes, but a standing join token can list at most %d voters or %d replicas",
			errs.BadRequest, field, len(t.Nodes), maxVoters, maxStandingReplicas)
	case s.cfg.Store.Listen == "":
		err = errNoClusterPort
	}
	return t, err
}

// FirstJoinToken checks the nodes that an init request lists, and returns the terms of their standing
// token for [FoundWith]. Errors: errs.BadRequest, errs.ClusterLevel.
func (s *Service) FirstJoinToken(nodes []string) (*clusterstate.JoinToken, error) {
	t, err := s.standingTerms("join_nodes", nodes, false)
	switch self := s.store.Identity().NodeID; {
	case err != nil:
		return nil, err
	case !slices.Contains(nodes, self):
		return nil, fmt.Errorf("%w: join_nodes must list this node too, so that it can rejoin if it loses its disk: "+
			"its node_id is %s", errs.BadRequest, self)
	case machine.BuildLevel() < feature.StandingJoinTokens:
		return nil, errs.Errorf(errs.ClusterLevel, "a standing join token needs feature level %d", feature.StandingJoinTokens)
	}
	t.Maker = "init"
	return &t, nil
}

// FoundWith adds a CA and the standing token t to a new cluster's genesis command and member list. It
// returns the token's text.
func FoundWith(t *clusterstate.JoinToken, genesis *state.Genesis, first *raftstore.MemberList) (_ wire.Secret, err error) {
	if first.CA, genesis.CAKey, err = clusterca.New(genesis.Cluster.ID); err != nil {
		return wire.Secret{}, err
	}
	t.Created, genesis.JoinToken = genesis.Cluster.Created, t
	return mintJoinToken(t, first.CA)
}

// awaited reports whether a standing join token lists the node.
func (s *Service) awaited(nodeID string) bool {
	v := s.replica.View()
	return v != nil && slices.ContainsFunc(v.Membership.JoinTokens, func(t clusterstate.JoinToken) bool {
		return t.Expire > v.Time && slices.Contains(t.Nodes, nodeID)
	})
}

// replacementAdvice tells an operator how another node can take a member's ID.
func (s *Service) replacementAdvice(nodeID string) string {
	if s.awaited(nodeID) {
		return "to replace that node, stop it, and start the new one with an empty data directory and the existing " +
			"standing join token; if you no longer have the token, create one with " +
			"'signet operator raft join-token --standing NODE_ID'"
	}
	return "remove it first with 'signet operator raft remove NODE_ID', or choose another node ID"
}

// warnOfDismissal tells the caller that removing a node took it off the standing join tokens.
func warnOfDismissal(c *node.Call, nodeID string) {
	c.WarnMinor(fmt.Sprintf("existing standing join tokens no longer work for node %s; to add it again, create a new "+
		"token with 'signet operator raft join-token --standing NODE_ID', and start the node with that token and an "+
		"empty data directory", nodeID))
}
