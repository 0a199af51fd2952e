package config

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// BackupPlan has the leader write backups by itself. The zero value writes none.
type BackupPlan struct {
	Dir   string        // is made 0700
	Every time.Duration // from MinBackupEvery on
	Keep  int           // so many of this cluster's stay; the oldest go
}

// MinBackupEvery is the shortest time between two scheduled backups.
const MinBackupEvery = time.Second

// Config is what Open needs. The service opens and closes the audit log and the
// store.
type Config struct {
	Store       raftstore.Options // Open opens it: the machine is the service's own
	Audit       audit.Options     // Open opens it, under the name that the store's identity gives the node
	Logger      hclog.Logger
	Version     string // of the build, semantic
	APIAddr     string // what clients reach
	ClusterName string // for init; "" is "signet"
	Snapshots   BackupPlan
	Dev         bool // a development node: init may take the root token from the caller
	Joins       bool // without data it waits to be admitted to a cluster, and makes none of its own

	Seals []seal.Wrapper // other sides that hold the root key beside the shares; none: people unseal the node
}
