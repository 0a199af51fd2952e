//go:build linux || darwin

package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/internal/secrettext"
	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/members"
)

// admit asks the cluster node at address to admit this node.
func admit(ctx context.Context, address, caCert string, req *members.AdmitRequest) (*members.AdmitResponse, error) {
	c, err := client.New(client.Config{Addresses: []string{address}, CACertPEM: []byte(caCert)})
	if err != nil {
		return nil, fmt.Errorf("%w: leader_api_addr: %w", errs.BadRequest, err)
	}
	defer c.Close()
	out, err := c.Raft().Admit(ctx, wire.AdmitRequest{
		TokenID: req.TokenID, Proof: req.Proof, NodeID: req.NodeID, Incarnation: req.Incarnation, CSR: req.CSR, ClusterAddr: req.Address, APIAddr: req.APIAddress, FeatureLevel: req.Level,
	})
	var refused *client.Error
	switch {
	case err == nil:
		return &members.AdmitResponse{Certificate: out.Certificate, Roster: out.Roster, Proof: out.Proof}, nil
	case errors.As(err, &refused) && refused.Code == wire.InvalidCredentials:
		return nil, errs.Rephrase(errs.InvalidCredentials, strings.Join(refused.Errors, "; "))
	case errors.As(err, &refused) && refused.Code == wire.ClusterLevel:
		return nil, errs.Rephrase(errs.ClusterLevel, strings.Join(refused.Errors, "; "))
	case errors.As(err, &refused) && refused.Code == wire.BadRequest:
		return nil, errs.Rephrase(errs.BadRequest, strings.Join(refused.Errors, "; "))
	case errors.As(err, &refused) && refused.Code == wire.NotInitialized:
		return nil, errs.Rephrase(errs.NotAdmitted, address+" is not initialized: use the address of a node that is already in the cluster")
	case errors.As(err, &refused):
		return nil, errs.Rephrase(errs.NotAdmitted, fmt.Sprintf("%s rejected this node's join request: %s", address, strings.Join(refused.Errors, "; ")))
	}
	return nil, errs.Rephrase(errs.NotAdmitted, fmt.Sprintf("can't send a join request to %s: %v", address, err))
}

// admitter returns the function that sends join requests, or nil for a development node.
func admitter(cfg *config.Config) api.Admitter {
	if cfg.Dev {
		return nil
	}
	if len(cfg.RetryJoins()) == 0 {
		return admit
	}
	// Join requests are unauthenticated, so anyone can tell an uninitialized node which cluster to
	// join. When retry_join is configured, contact only the addresses that it lists.
	return func(ctx context.Context, address, caCert string, req *members.AdmitRequest) (*members.AdmitResponse, error) {
		for _, at := range cfg.RetryJoins() {
			if strings.EqualFold(strings.TrimRight(at.LeaderAPIAddr, "/"), strings.TrimRight(address, "/")) {
				return admit(ctx, address, caCert, req)
			}
		}
		return nil, errs.Rephrase(errs.BadRequest, "this node can join only through an address in its retry_join configuration; use one of those addresses")
	}
}

// peers returns the nodes that retry_join lists.
func peers(joins []config.RetryJoin) (peers []kms.Peer) {
	for _, at := range joins {
		node := peerNode(at)
		peers = append(peers, kms.Peer{Address: at.LeaderAPIAddr, InitStatus: node.initStatus, Health: node.health})
	}
	return peers
}

// peerNode is a node that retry_join lists.
type peerNode config.RetryJoin

func (at peerNode) initStatus(ctx context.Context) (wire.InitStatus, error) {
	c, err := at.client()
	if err != nil {
		return wire.InitStatus{}, err
	}
	defer c.Close()
	return c.Sys().InitProgress(ctx)
}

func (at peerNode) health(ctx context.Context) (wire.Health, error) {
	c, err := at.client()
	if err != nil {
		return wire.Health{}, err
	}
	defer c.Close()
	return c.Sys().Health(ctx)
}

func (at peerNode) client() (*client.Client, error) {
	caCert, err := at.caCert()
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Addresses: []string{at.LeaderAPIAddr}, CACertPEM: caCert, Retry: client.Retry{Attempts: 1}})
	if err != nil {
		return nil, fmt.Errorf("leader_api_addr: %w", err)
	}
	return c, nil
}

// caCert returns the PEM that verifies the node's API, or nil for the system's roots.
func (at peerNode) caCert() ([]byte, error) {
	if at.LeaderCACertFile == "" {
		return nil, nil
	}
	pem, err := savedtext.ReadPEM(at.LeaderCACertFile)
	if err != nil {
		return nil, fmt.Errorf("leader_ca_cert_file: %w", err)
	}
	return pem, nil
}

const joinRetryInterval = 2 * time.Second

// retryJoin tries the retry_join addresses until one admits this node, the node is initialized some
// other way, or ctx is done.
func retryJoin(ctx context.Context, joins []config.RetryJoin, service *kms.Service, logger hclog.Logger) {
	last := ""
	for len(joins) > 0 && ctx.Err() == nil && !service.Core.Replica.Initialized() {
		through, err := joinAny(ctx, joins, service)
		if err == nil {
			logger.Info("joined the cluster", "through", through)
			return
		}
		service.Core.Replica.SetJoinError(err)
		if text := err.Error(); text != last && ctx.Err() == nil && !service.Core.Replica.Initialized() {
			last = text
			logger.Warn("could not join the cluster, trying again", "through", through, "error", err)
		}
		select {
		case <-time.After(joinRetryInterval):
		case <-ctx.Done():
		}
	}
}

// joinAny tries each listed node as soon as it has said that it has a cluster, so that one that hangs
// delays no other. It returns the address that admitted this node, or else the most telling failure.
func joinAny(ctx context.Context, joins []config.RetryJoin, service *kms.Service) (through string, err error) {
	var worst members.PeerStatus
	for peer := range service.Members.AskPeers(ctx) {
		failure := peerNode(joins[peer.Index]).join(ctx, service, peer)
		if failure == nil {
			return peer.Address, nil
		}
		if err == nil || cmp.Or(weight(peer)-weight(worst), worst.Index-peer.Index) > 0 {
			worst, err = peer, failure
		}
	}
	return worst.Address, withTokenAdvice(err, worst, service.Core.Store.Identity().NodeID)
}

// errTokenFile marks a join_token_file that yields no token.
var errTokenFile = errors.New("join_token_file")

// withTokenAdvice says how to get a join token, if that is what the node lacks. It mentions init only while
// no peer is known to have a cluster, since init would make a second one.
func withTokenAdvice(err error, peer members.PeerStatus, nodeID string) error {
	const advice = "%w; create a token with 'signet operator raft join-token %s', and save it in this node's join_token_file"
	switch noToken := errors.Is(err, errTokenFile); {
	case noToken && !peer.Initialized:
		return errs.WithSubcode(wire.SubcodeNoCluster,
			fmt.Errorf(advice+", or, for a new cluster, run 'signet operator init --join-nodes' on one node", err, nodeID))
	case noToken, errors.Is(err, errs.InvalidCredentials):
		return fmt.Errorf(advice, err, nodeID)
	}
	return err
}

// weight ranks a failure to join through a peer. That a peer has no cluster says least, since this node
// is such a peer itself.
func weight(peer members.PeerStatus) int {
	switch {
	case peer.Initialized:
		return 2
	case peer.Err != nil:
		return 1
	}
	return 0
}

// join reads the files anew, so that it sees a token that has arrived or changed.
func (at peerNode) join(ctx context.Context, service *kms.Service, peer members.PeerStatus) error {
	token, err := secrettext.ReadJoinToken(at.JoinTokenFile)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errTokenFile, err)
	case peer.Err != nil:
		return fmt.Errorf("can't send a join request to %s: %w", at.LeaderAPIAddr, peer.Err)
	case !peer.Initialized:
		return errors.New("none of the nodes in retry_join is initialized yet")
	}
	caCert, err := at.caCert()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return service.Members.Join(ctx, kms.Origin{Method: "START", Path: "sys/storage/raft/join"}, token, func(ctx context.Context, req *members.AdmitRequest) (*members.AdmitResponse, error) {
		return admit(ctx, at.LeaderAPIAddr, string(caCert), req)
	})
}
