package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/members"
)

// Admitter asks a cluster member to admit this node. address is the member's API URL. caCert is a
// PEM certificate for verifying the member, or empty to use the system roots.
type Admitter func(ctx context.Context, address, caCert string, req *members.AdmitRequest) (*members.AdmitResponse, error)

func joinCluster(rq *request, in *wire.JoinRequest) (bare[*wire.JoinResponse], error) {
	var none bare[*wire.JoinResponse]
	var err error
	switch {
	case in.LeaderClientCert != "" || in.LeaderClientKey.Reveal() != "" || in.AutoJoin != "":
		err = errs.New(http.StatusBadRequest, wire.Unsupported, "client certificates and auto_join are not supported: give leader_api_addr and join_token")
	case in.LeaderAPIAddr == "":
		err = errs.New(http.StatusBadRequest, wire.BadRequest, "leader_api_addr is missing: the URL of a node of the cluster")
	case in.JoinToken.Reveal() == "":
		err = errs.New(http.StatusBadRequest, wire.BadRequest, "join_token is missing: make one with 'signet operator raft join-token' on the cluster")
	case rq.s.cfg.Admit == nil:
		err = errs.New(http.StatusBadRequest, wire.Unsupported, "a development node cannot join a cluster")
	}
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, nil, err)
		return none, err
	}
	ctx, cancel := rq.context()
	defer cancel()
	err = rq.s.kms.Members.Join(ctx, rq.origin, in.JoinToken.Reveal(), func(ctx context.Context, req *members.AdmitRequest) (*members.AdmitResponse, error) {
		return rq.s.cfg.Admit(ctx, in.LeaderAPIAddr, string(savedtext.PEM([]byte(in.LeaderCACert))), req)
	})
	if err != nil && in.Retry.Value && errors.Is(err, errs.NotAdmitted) {
		return none, fmt.Errorf("%w; retry has no effect: for a node that keeps trying, configure retry_join", err)
	} else if err != nil {
		return none, err
	}
	if in.NonVoter.Value && rq.s.kms.Members.WillVote() {
		rq.warnings().Warn("non_voter has no effect: the join token makes this node a voter; demote it with 'signet operator raft demote'")
	}
	if in.LeaderCACert != "" && strings.HasPrefix(strings.ToLower(in.LeaderAPIAddr), "http://") {
		rq.warnings().Warn("leader_ca_cert has no effect, because leader_api_addr is not https")
	}
	return bare[*wire.JoinResponse]{&wire.JoinResponse{Joined: true}}, nil
}

// admit handles a request from a joining node. A sealed node refuses it without reading the
// unauthenticated body.
func admit(rq *request) error {
	if rq.s.kms.Sealing.Sealed() {
		ctx, cancel := rq.context()
		defer cancel()
		_, err := rq.s.kms.Members.Admit(ctx, rq.origin, &members.AdmitRequest{})
		return err
	}
	return handle(admitNode)(rq)
}

func admitNode(rq *request, in *wire.AdmitRequest) (*wire.AdmitData, error) {
	ctx, cancel := rq.context()
	defer cancel()
	out, err := rq.s.kms.Members.Admit(ctx, rq.origin, &members.AdmitRequest{
		TokenID: in.TokenID, Proof: in.Proof, NodeID: in.NodeID, Incarnation: in.Incarnation, CSR: in.CSR, Address: in.ClusterAddr, APIAddress: in.APIAddr, Level: in.FeatureLevel,
	})
	if err != nil {
		return nil, err
	}
	return &wire.AdmitData{Certificate: out.Certificate, Roster: out.Roster, Proof: out.Proof}, nil
}

func raftConfiguration(rq *request, _ *nothing) (wire.RaftConfiguration, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.Members.List(ctx, rq.call, rq.query().boolean("digest").Value)
}

func scheduledSnapshots(rq *request, _ *nothing) (*wire.ScheduledSnapshots, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.Snapshot.Scheduled(ctx, rq.call)
}

func haStatus(rq *request, _ *nothing) (bare[*wire.HAStatus], error) {
	ctx, cancel := rq.context()
	defer cancel()
	nodes, err := rq.s.kms.Members.HAStatus(ctx, rq.call)
	return bare[*wire.HAStatus]{&wire.HAStatus{RequestID: rq.origin.RequestID, Nodes: nodes, Data: wire.HANodes{Nodes: nodes}}}, err
}

func autopilotState(rq *request, _ *nothing) (*wire.AutopilotState, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.Members.AutopilotState(ctx, rq.call)
}
