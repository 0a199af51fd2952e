package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// Raft provides the endpoints under sys/storage/raft: cluster membership and backups.
type Raft struct{ c *Client }

// Raft returns the API for cluster membership and backups.
func (c *Client) Raft() Raft { return Raft{c} }

const raftPath = "sys/storage/raft/"

// CreateJoinToken creates a single-use token that lets one node join. It is shown only once.
func (r Raft) CreateJoinToken(ctx context.Context, req wire.JoinTokenRequest) (wire.JoinTokenData, error) {
	return fetch[wire.JoinTokenData](ctx, r.c, call{method: http.MethodPost, path: raftPath + "join-token", mutates: true, body: req})
}

// CreateStandingJoinToken creates a token with which each of the listed nodes joins, and replaces
// its silent predecessor after the loss of its disk. It is shown only once.
func (r Raft) CreateStandingJoinToken(ctx context.Context, req wire.StandingJoinTokenRequest) (wire.StandingJoinTokenData, error) {
	return fetch[wire.StandingJoinTokenData](ctx, r.c, call{method: http.MethodPost, path: raftPath + "standing-join-token", mutates: true, body: req})
}

// Join tells a node to join the cluster that issued the join token in req. The call goes to the
// first configured address, and that node must have no data. No auth token is needed.
func (r Raft) Join(ctx context.Context, req wire.JoinRequest) error {
	var out wire.JoinResponse
	cl := call{method: http.MethodPost, path: raftPath + "join", pinned: true, noToken: true, mutates: true, body: req}
	if err := r.c.do(ctx, cl, &out); err != nil {
		return err
	}
	if !out.Joined {
		return cl.badResponse("the join was not confirmed")
	}
	return nil
}

// Admit asks the cluster to admit a node. The request is authenticated by proof that the node holds
// a join token. Retrying is safe: the same node may ask again, but the token admits no other node.
func (r Raft) Admit(ctx context.Context, req wire.AdmitRequest) (wire.AdmitData, error) {
	return fetch[wire.AdmitData](ctx, r.c, call{method: http.MethodPost, path: raftPath + "admit", noToken: true, body: req})
}

// Configuration lists the cluster's nodes and their status.
func (r Raft) Configuration(ctx context.Context) (wire.RaftServers, error) {
	out, err := fetch[wire.RaftConfiguration](ctx, r.c, call{method: http.MethodGet, path: raftPath + "configuration"})
	return out.Config, err
}

// Remove permanently removes a node from the cluster.
func (r Raft) Remove(ctx context.Context, nodeID string) error {
	return r.change(ctx, "remove-peer", nodeID)
}

// Promote turns a non-voting replica into a voter, once the replica has caught up with the leader.
func (r Raft) Promote(ctx context.Context, nodeID string) error {
	return r.change(ctx, "promote", nodeID)
}

// Demote turns a voter into a replica, which keeps serving requests.
func (r Raft) Demote(ctx context.Context, nodeID string) error {
	return r.change(ctx, "demote", nodeID)
}

func (r Raft) change(ctx context.Context, action, nodeID string) error {
	return r.c.run(ctx, call{method: http.MethodPost, path: raftPath + action, mutates: true, body: wire.MemberRequest{ServerID: nodeID}})
}

// StepDown transfers leadership to the voter nodeID, or to any voter if nodeID is empty. Any node
// accepts the request.
func (r Raft) StepDown(ctx context.Context, nodeID string) error {
	return r.c.run(ctx, call{method: http.MethodPut, path: "sys/step-down", mutates: true, unkeyed: true, body: wire.StepDownRequest{ServerID: nodeID}})
}

// HAStatus lists the nodes of the cluster in Vault's form.
func (s Sys) HAStatus(ctx context.Context) ([]wire.HANode, error) {
	var out wire.HAStatus
	err := s.c.do(ctx, call{method: http.MethodGet, path: "sys/ha-status"}, &out)
	return out.Nodes, err
}
