//go:build linux || darwin

package server

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/seal/detach"
)

const (
	// rehearsalTimeout limits the check that a new process could start.
	rehearsalTimeout = 15 * time.Second
	// clientGrace is how long clients get to notice each step of closing their connections.
	clientGrace = 200 * time.Millisecond
	// restartDrainTimeout limits how long a slow client can keep the secrets in memory.
	restartDrainTimeout = 5 * time.Second
	// restartCloseTimeout limits how long a service that doesn't close can do so.
	restartCloseTimeout = 30 * time.Second
	// restartRetryInterval is the time between attempts to start after a seal.
	restartRetryInterval = 2 * time.Second
	// sealRecordTimeout is how long requests wait for the new process to replay the Raft log.
	sealRecordTimeout = 3 * time.Second
)

// A restarter passes an operator's seal from the request's goroutine to the one that runs the node.
// "Restarting after a seal" in cmd/signet/DESIGN.md explains the steps.
type restarter struct {
	cfg       *config.Config
	logger    hclog.Logger
	service   *kms.Service
	socket    *net.TCPListener
	buildDate string
	diskTests detach.Limit

	requested chan *handover
	released  chan struct{} // closed once the response to the seal may be sent
}

// newRestarter makes service request a restart after a seal, unless the node is a development node.
func (p *process) newRestarter(cfg *config.Config, service *kms.Service, socket *net.TCPListener) *restarter {
	r := &restarter{
		cfg:       cfg,
		logger:    p.logger,
		service:   service,
		socket:    socket,
		buildDate: p.options.BuildDate,
		diskTests: detach.NewLimit(1),
		requested: make(chan *handover),
		released:  make(chan struct{}),
	}
	if !cfg.Dev {
		service.Sealing.RestartWith(r.request)
	}
	return r
}

// request begins the restart, and returns once new requests can reach only the next process. After an error, the
// node keeps running as before.
func (r *restarter) request() error {
	if err := r.checkDisks(); err != nil {
		return err
	}

	running, err := r.cfg.Running(r.logger)
	if err != nil {
		return err
	}
	next := &handover{Config: running, Status: r.status()}

	ctx, cancel := context.WithTimeout(context.Background(), rehearsalTimeout)
	defer cancel()
	if err := next.rehearse(ctx); err != nil {
		return err
	}

	// This copy keeps the port open, so that new connections wait in the kernel's queue.
	next.socket, err = r.socket.File()
	if err != nil {
		return fmt.Errorf("can't keep the API port open: %w", err)
	}

	select {
	case r.requested <- next:
		<-r.released
	case <-r.released: // the node is stopping anyway
		_ = next.socket.Close()
	}
	return nil
}

// status returns what a stand-in reports about the node.
func (r *restarter) status() api.RestartingNode {
	seal := r.service.Sealing.SealStatus()
	return api.RestartingNode{
		NodeID: r.service.Sys.Health().NodeID,
		Seal: wire.SealStatus{
			Type:         seal.Type,
			Initialized:  true,
			Sealed:       true,
			T:            seal.Threshold,
			N:            seal.Shares,
			Version:      seal.Version,
			BuildDate:    r.buildDate,
			Migration:    seal.Migration,
			RecoverySeal: seal.Recovery,
			ClusterID:    seal.ClusterID,
			StorageType:  "raft",
		},
	}
}

// closeConnections moves all clients to new connections. It delays the response to the seal until idle connections
// are closed, because the client could otherwise send a share on one of them, and wouldn't retry that request.
func (r *restarter) closeConnections(server *api.Server, web *http.Server) {
	_ = r.socket.Close()
	server.Drain()
	r.service.Hurry()
	time.Sleep(clientGrace) // each busy connection gets a response that closes it

	web.RegisterOnShutdown(func() {
		time.Sleep(clientGrace)
		close(r.released)
	})

	ctx, cancel := context.WithTimeout(context.Background(), restartDrainTimeout)
	defer cancel()
	if web.Shutdown(ctx) != nil {
		_ = web.Close()
	}
}

// closeForRestart closes the service. If it gives up, the next process recovers as it would from a crash.
func closeForRestart(logger hclog.Logger, service *kms.Service) {
	ctx, cancel := context.WithTimeout(context.Background(), restartCloseTimeout)
	defer cancel()

	detach.Do(ctx, func() {
		service.Shipper.Close() // first, so that the node still votes while it waits for a slow sink
		closeService(logger, service)
	})
}

// awaitSealRecord waits until the node knows its threshold again, so that its first seal status is complete.
func awaitSealRecord(ctx context.Context, service *kms.Service) {
	ctx, cancel := context.WithTimeout(ctx, sealRecordTimeout)
	defer cancel()

	for ctx.Err() == nil && service.Sealing.SealStatus().Threshold == 0 {
		clock.Sleep(ctx, 10*time.Millisecond)
	}
}

// A handover is what a sealed node passes to its next process. It contains nothing from behind the barrier.
type handover struct {
	Config    config.Running
	Status    api.RestartingNode
	Rehearsal bool    // the process must only check that it could start
	Name      []byte  // the process's name, as ps shows it
	SocketFD  uintptr // the descriptor of socket
	Hangup    bool    // a SIGHUP hasn't been handled yet

	socket *os.File // the API port
}
