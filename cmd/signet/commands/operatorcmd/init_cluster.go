package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

const (
	// formPatience limits each wait for a new node, and is the lifetime of its join token.
	formPatience     = 3 * time.Minute
	formPollInterval = 200 * time.Millisecond
)

var errAllNodesWithPGP = cli.UsageError(
	"--all-nodes can't be combined with PGP keys, because it has to use the shares and the root token",
	"use --join-nodes instead, as in docs/cluster.md")

// newCluster is the nodes that "init --all-nodes" joins and unseals. It sends the requests that an operator would
// send with "raft join-token", "raft join", and "unseal", so the servers trust it no more than those commands.
type newCluster struct {
	first  newNode   // the node that is initialized
	others []newNode // the nodes that join it
	caCert string    // the PEM with which the others verify the first node, or "" for their system's CAs
}

type newNode struct {
	id      string
	address string
	cl      *client.Client
}

// findNewCluster checks that the addresses belong to distinct nodes without a cluster, one of which is local. It
// changes nothing, so that a mistake is found while the user can still repeat the command.
func findNewCluster(ctx context.Context, c *cli.Env, local *client.Client, addresses []string) (*newCluster, error) {
	if len(addresses) == 0 {
		return nil, cli.UsageError("--all-nodes is empty",
			"give the URL of each node, or check for an unset shell variable")
	}

	var nodes []newNode
	for _, address := range addresses {
		node, err := findNewNode(ctx, c, strings.TrimSpace(address))
		if err != nil {
			return nil, cli.WithPrefix("nothing was initialized", err)
		}
		if i := slices.IndexFunc(nodes, func(n newNode) bool { return n.id == node.id }); i >= 0 {
			problem := fmt.Sprintf("%s and %s both have the node ID %s", nodes[i].address, node.address, node.id)
			return nil, cli.UsageError(cli.Printable(problem),
				"list each node once, and give each machine its own configuration")
		}
		nodes = append(nodes, node)
	}

	health, err := local.Sys().Health(ctx)
	if err != nil {
		return nil, err
	}
	first := slices.IndexFunc(nodes, func(n newNode) bool { return n.id == health.NodeID })
	if first < 0 {
		return nil, cli.UsageError("--all-nodes lacks this node, "+cli.Printable(health.NodeID),
			"add the URL at which the other nodes reach it")
	}

	cluster := &newCluster{first: nodes[first]}
	cluster.others = slices.Delete(nodes, first, first+1)
	if file := client.FromEnvironment().CACert; file != "" {
		pem, err := savedtext.ReadPEM(file)
		if err != nil {
			return nil, err
		}
		cluster.caCert = string(pem)
	}
	return cluster, nil
}

func findNewNode(ctx context.Context, c *cli.Env, address string) (newNode, error) {
	cl, err := connectToNode(c, address, nil)
	if err != nil {
		return newNode{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	health, err := cl.Sys().Health(ctx)
	switch {
	case err != nil:
		return newNode{}, fmt.Errorf("can't reach %s: %w", cli.Printable(address), err)
	case health.Initialized:
		return newNode{}, errors.New(cli.Printable(address) + " already belongs to a cluster")
	case health.NodeID == "":
		return newNode{}, errors.New(cli.Printable(address) + " doesn't report its node ID; use --join-nodes instead")
	}
	return newNode{id: health.NodeID, address: address, cl: cl}, nil
}

func connectToNode(c *cli.Env, address string, token client.TokenSource) (*client.Client, error) {
	cfg := client.FromEnvironment()
	cfg.Addresses = []string{address}
	cfg.Timeout = unsealTimeout
	cfg.Token = token
	return c.ConnectWith(cfg)
}

// form unseals the first node, and then joins and unseals the others. The shares have already been printed, so after
// a failure, the user can finish by hand.
func (nc *newCluster) form(ctx context.Context, c *cli.Env, secrets *wire.InitResponse) error {
	root, err := connectToNode(c, nc.first.address, client.StaticToken(secrets.RootToken))
	if err != nil {
		return unfinished(nc.first, err)
	}
	if err := nc.first.unseal(ctx, secrets.Keys); err != nil {
		return unfinished(nc.first, err)
	}
	c.Note("node " + cli.Printable(nc.first.id) + " is unsealed")

	for _, node := range nc.others {
		if err := nc.join(ctx, root, node); err != nil {
			return unfinished(node, err)
		}
		if err := node.unseal(ctx, secrets.Keys); err != nil {
			return unfinished(node, err)
		}
		c.Note("node " + cli.Printable(node.id) + " has joined and is unsealed")
	}

	if err := await(ctx, func() error { return checkAllVote(ctx, root) }); err != nil {
		return cli.WithHints(fmt.Errorf("all nodes have joined, but %w", err),
			"save the shares and the root token, and then check the nodes with: signet operator raft list --detail")
	}
	c.Note("the cluster is ready, so you don't have to unseal it now")
	return nil
}

func unfinished(node newNode, err error) error {
	return cli.WithHints(
		fmt.Errorf("the cluster is initialized, but node %s isn't ready: %w", cli.Printable(node.id), err),
		"save the shares and the root token, and don't initialize another node",
		"check that the nodes can reach each other's cluster ports",
		"then finish as in docs/cluster.md#if-a-node-did-not-join")
}

func (nc *newCluster) join(ctx context.Context, root *client.Client, node newNode) error {
	token, err := root.Raft().CreateJoinToken(ctx, wire.JoinTokenRequest{
		NodeID: node.id,
		TTL:    wire.DurationOf(formPatience),
	})
	if err != nil {
		return err
	}
	return node.cl.Raft().Join(ctx, wire.JoinRequest{
		LeaderAPIAddr: nc.first.address,
		LeaderCACert:  nc.caCert,
		JoinToken:     token.JoinToken,
	})
}

// unseal returns once the node handles requests. With auto-unseal, there are no shares to submit.
func (n newNode) unseal(ctx context.Context, shares []client.Secret) error {
	// A node that has just joined can't check a share until the leader has reached its cluster port.
	err := await(ctx, func() error {
		status, err := n.cl.Sys().SealStatus(ctx)
		if err == nil && status.T == 0 {
			return errors.New("it hasn't received the cluster's data")
		}
		return err
	})
	if err != nil {
		return err
	}

	if _, err := submitShares(ctx, n.cl, shares, func(string) {}); err != nil {
		return err
	}

	return await(ctx, func() error {
		health, err := n.cl.Sys().Health(ctx)
		if err == nil && health.Reason != "" {
			return errors.New(cli.Printable(cli.WithoutVault(health.Why)))
		}
		return err
	})
}

func checkAllVote(ctx context.Context, root *client.Client) error {
	members, err := root.Raft().Configuration(ctx)
	if err != nil {
		return err
	}
	for _, server := range members.Servers {
		if !server.Voter {
			return fmt.Errorf("node %s isn't a voter yet", cli.Printable(server.NodeID))
		}
	}
	return nil
}

// await repeats a check until it passes. After formPatience, it returns the check's last error.
func await(ctx context.Context, check func() error) error {
	deadline := time.Now().Add(formPatience)
	for {
		err := check()
		if err == nil || time.Now().After(deadline) {
			return err
		}

		select {
		case <-time.After(formPollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
