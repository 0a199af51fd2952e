package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// AutopilotState returns the health of the cluster's nodes as seen by the leader.
func (r Raft) AutopilotState(ctx context.Context) (wire.AutopilotState, error) {
	return fetch[wire.AutopilotState](ctx, r.c, call{method: http.MethodGet, path: raftPath + "autopilot/state"})
}

// AutopilotConfig returns the settings the leader uses to manage cluster membership.
func (r Raft) AutopilotConfig(ctx context.Context) (wire.AutopilotConfig, error) {
	return fetch[wire.AutopilotConfig](ctx, r.c, call{method: http.MethodGet, path: raftPath + "autopilot/configuration"})
}

// SetAutopilotConfig changes the autopilot settings. Settings that req omits are left unchanged.
func (r Raft) SetAutopilotConfig(ctx context.Context, req wire.AutopilotConfigRequest) error {
	return r.c.run(ctx, call{method: http.MethodPost, path: raftPath + "autopilot/configuration", mutates: true, body: req})
}

// JoinTokens lists the join tokens that have not expired, without their secrets.
func (r Raft) JoinTokens(ctx context.Context) (wire.JoinTokenList, error) {
	out, err := fetch[wire.JoinTokenList](ctx, r.c, call{method: http.MethodGet, path: raftPath + "join-token", query: listQuery()})
	if refused, ok := err.(*Error); ok && refused.Code == wire.NotFound {
		return wire.JoinTokenList{}, nil
	}
	return out, err
}

// RevokeJoinToken invalidates a join token. A node that already joined with it stays a member.
func (r Raft) RevokeJoinToken(ctx context.Context, id string) error {
	path, err := join(raftPath+"join-token", id)
	if err != nil {
		return err
	}
	return r.c.run(ctx, call{method: http.MethodDelete, path: path, mutates: true})
}
