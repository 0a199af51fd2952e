package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/signet-kms/signet/api/apitest/daemon"
	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

// stopTimeout is how long to wait for a process to exit. It is long because a large node writes a
// snapshot when it stops.
const stopTimeout = 5 * time.Minute

// start runs a server in dir. Canceling ctx kills it.
func start(ctx context.Context, dir, binary string, args ...string) (*daemon.Process, error) {
	return daemon.Start(ctx, daemon.Options{Binary: binary, Args: args, Dir: dir})
}

// node is a Signet server under test. It has a single unseal share.
type node struct {
	*daemon.Process
	binary, dir      string
	config           daemon.Config
	share, rootToken string
	token            string         // token for the measured requests, with the policy "bench"
	root             *daemon.Client // client that uses the root token; replaced at each restart
}

// singleNode returns a standalone node that has not been started.
func singleNode(binary, dir, durability string) *node {
	return &node{binary: binary, dir: dir, config: daemon.Config{NodeID: "bench", Durability: durability}}
}

// startNode starts a new standalone node in dir and creates a token with the given policy.
func startNode(ctx context.Context, binary, dir, durability, policy string) (*node, error) {
	n := singleNode(binary, dir, durability)
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	if err := n.setUp(ctx, policy); err != nil {
		n.Kill()
		return nil, fmt.Errorf("setting up a node: %w", err)
	}
	return n, nil
}

func (n *node) setUp(ctx context.Context, policy string) error {
	shares, root, err := n.root.Init(ctx, 1, 1)
	if err != nil {
		return err
	}
	n.share, n.rootToken, n.root.Token = shares[0], root, root
	if err := n.unseal(ctx); err != nil {
		return err
	}
	if err := n.root.Call(ctx, http.MethodPut, "sys/policies/acl/bench", map[string]string{"policy": policy}, nil); err != nil {
		return err
	}
	n.token, err = createToken(ctx, n.root, "bench")
	return err
}

// start starts or restarts the node's process.
func (n *node) start(ctx context.Context) error {
	config, err := n.config.Write(n.dir)
	if err != nil {
		return err
	}
	p, err := start(ctx, n.dir, n.binary, "server", "--config", filepath.Base(config))
	if err != nil {
		return err
	}
	n.Process, n.root = p, daemon.NewClient(p.URL, n.rootToken)
	return nil
}

func (n *node) stop() error {
	n.root.CloseIdle()
	return n.Stop(stopTimeout)
}

func (n *node) unseal(ctx context.Context) error { return n.root.Unseal(ctx, n.share) }

func (n *node) target() target { return target{addr: n.Address(), pid: n.Pid(), token: n.token} }

// makeKey creates a key. It is idempotent.
func (n *node) makeKey(ctx context.Context, name, keyType string) error {
	return n.root.Call(ctx, http.MethodPost, "transit/keys/"+name, map[string]string{"type": keyType}, nil)
}

// firstSignature unseals the node and sends a sign request, retrying on 503. It returns the time
// from the start of the unseal to the first signature.
func (n *node) firstSignature(ctx context.Context, key string) (time.Duration, error) {
	begin := time.Now()
	if err := n.unseal(ctx); err != nil {
		return 0, err
	}
	a := daemon.NewClient(n.URL, n.token)
	for {
		err := a.Call(ctx, http.MethodPost, "transit/sign/"+key, map[string]string{"input": "aGVsbG8="}, nil)
		var s *daemon.StatusError
		if err == nil || !errors.As(err, &s) || s.Status != http.StatusServiceUnavailable {
			return time.Since(begin), err
		}
		if err := loadgen.Sleep(ctx, time.Millisecond); err != nil {
			return 0, err
		}
	}
}
