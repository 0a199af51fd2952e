package api

import (
	"cmp"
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
		return none, err
	}
	ctx := rq.context()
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
	return bare[*wire.JoinResponse]{Value: &wire.JoinResponse{Joined: true}}, nil
}

// refuseIfSealed makes a sealed node refuse a joining node without reading its unauthenticated body.
func refuseIfSealed(rq *request) error {
	if !rq.s.kms.Sealing.Sealed() {
		return nil
	}
	_, err := rq.s.kms.Members.Admit(rq.context(), rq.origin, &members.AdmitRequest{})
	return cmp.Or(err, error(errs.Sealed))
}

func admitNode(rq *request, in *wire.AdmitRequest) (*wire.AdmitData, error) {
	out, err := rq.s.kms.Members.Admit(rq.context(), rq.origin, &members.AdmitRequest{
		TokenID: in.TokenID, Proof: in.Proof, NodeID: in.NodeID, Incarnation: in.Incarnation, CSR: in.CSR, Address: in.ClusterAddr, APIAddress: in.APIAddr, Level: in.FeatureLevel,
	})
	if err != nil {
		return nil, err
	}
	return &wire.AdmitData{Certificate: out.Certificate, Roster: out.Roster, Proof: out.Proof}, nil
}

type configurationQuery struct {
	Digest Param `json:"digest" type:"boolean"` // Also report a digest of each node's state, so that the nodes can be compared.
}

func raftConfiguration(rq *request, q *configurationQuery, _ *nothing) (wire.RaftConfiguration, error) {
	return rq.s.kms.Members.List(rq.context(), rq.call, q.Digest.Bool().Value)
}

func haStatus(rq *request, _ *nothing) (bare[*wire.HAStatus], error) {
	nodes, err := rq.s.kms.Members.HAStatus(rq.context(), rq.call)
	return bare[*wire.HAStatus]{Value: &wire.HAStatus{RequestID: rq.origin.RequestID, Nodes: nodes, Data: wire.HANodes{Nodes: nodes}}}, err
}
