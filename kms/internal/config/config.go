package config

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// BackupPlan configures scheduled backups, which the leader writes. The zero value disables them.
type BackupPlan struct {
	Dir   string        // created with mode 0700
	Every time.Duration // at least MinBackupEvery
	Keep  int           // number of this cluster's backups to keep; the oldest are deleted
}

// MinBackupEvery is the shortest time between two scheduled backups.
const MinBackupEvery = time.Second

// Config configures a node. The node opens and closes the store and the audit log itself.
type Config struct {
	Store       raftstore.Options // the node fills in Store.Level
	Audit       audit.Options     // the node fills in Audit.Node with its id
	Logger      hclog.Logger
	Version     string // semantic version of the build
	APIAddr     string // address advertised to clients
	ClusterName string // used at init; defaults to "signet"
	Snapshots   BackupPlan
	Dev         bool // development mode: the caller of init may choose the root token
	Joins       bool // with an empty store, wait to join a cluster instead of allowing init

	Seals []seal.Wrapper // external KMSs for auto-unseal; if empty, only shares unseal the node
}
