//go:build linux || darwin

package config

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"strings"

	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/raftstore"
)

// Raft is the "raft" block of the configuration file. It lists the nodes to contact at
// startup in order to join their cluster.
type Raft struct {
	RetryJoin []RetryJoin `hcl:"retry_join,block"`
}

// RetryJoin names one node of the cluster to join.
type RetryJoin struct {
	LeaderAPIAddr    string `hcl:"leader_api_addr"`
	LeaderCACertFile string `hcl:"leader_ca_cert_file,optional"`
	JoinTokenFile    string `hcl:"join_token_file"`
}

// RetryJoins returns the retry_join blocks.
func (c *Config) RetryJoins() []RetryJoin {
	if c.Raft == nil {
		return nil
	}
	return c.Raft.RetryJoin
}

// checkCluster rejects a cluster_addr that peers could not reach, and cluster_address or retry_join
// without a cluster_addr.
func (c *Config) checkCluster() error {
	joins := c.RetryJoins()
	if c.ClusterAddr == "" {
		if len(joins) > 0 {
			return fieldErrorf("retry_join", "a node that joins others needs a cluster_addr")
		}
		if c.Listener.ClusterAddress != "" {
			return fieldErrorf("cluster_address", "also requires cluster_addr at the top level, which is the URL at which other nodes reach this node")
		}
		return nil
	}
	var found []error
	if strings.HasPrefix(c.ClusterAddr, "http://") {
		found = append(found, fieldErrorf("cluster_addr", "the cluster port requires TLS: write https://"))
	} else if err := raftstore.CheckAddress(c.clusterPort()); err != nil && members.CheckAPIAddress(c.ClusterAddr) == nil {
		found = append(found, fieldErrorf("cluster_addr", "%w", err))
	}
	if address := c.Listener.ClusterAddress; address != "" {
		_, port, _ := net.SplitHostPort(address)
		if n, err := net.LookupPort("tcp", port); err != nil || n == 0 {
			found = append(found, fieldErrorf("cluster_address", "%q is not host:port, such as 0.0.0.0:8201", address))
		}
	}
	for _, at := range joins {
		found = append(found, checkURL("leader_api_addr", at.LeaderAPIAddr))
	}
	return errors.Join(found...)
}

// clusterPort returns the host:port of cluster_addr. The port defaults to 8201.
func (c *Config) clusterPort() string {
	if c.ClusterAddr == "" || c.Dev {
		return "" // this node has no cluster listener
	}
	u, err := url.Parse(c.ClusterAddr)
	if err != nil {
		return ""
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "8201"))
}

// clusterListen returns the host:port on which the cluster port listens, or "" if there is none.
func (c *Config) clusterListen() string {
	return cmp.Or(c.Listener.ClusterAddress, c.clusterPort())
}

// checkURL rejects a URL that peers could not use to reach a node.
func checkURL(field, text string) error {
	if members.CheckAPIAddress(text) != nil {
		return fieldErrorf(field, "must be a URL with only a scheme, host, and port, such as https://10.0.0.1:8200") // do not quote the value: it may contain a password
	}
	return nil
}
