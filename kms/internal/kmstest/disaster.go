package kmstest

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/signet-kms/signet/kms/snapshot"
)

// LoseChanges takes a backup, calls change, and then performs disaster recovery from that backup and the latest
// tombstones. The node is unsealed afterward, and has a new root token.
func (n *Node) LoseChanges(change func()) {
	n.T.Helper()
	var backup, tombstones bytes.Buffer
	b, err := n.Snapshot.Backup(n.T.Context(), n.RootCall("sys/storage/raft/snapshot"))
	n.Succeeds(err)
	n.Succeeds(b.Write(&backup))

	change()

	saved, err := n.Snapshot.Tombstones(n.T.Context(), n.RootCall("sys/storage/raft/tombstones"))
	n.Succeeds(err)
	n.Succeeds(saved.Write(&tombstones))
	n.recoverFrom(backup.Bytes(), tombstones.Bytes())
}

// recoverFrom replaces the node's state through disaster recovery.
func (n *Node) recoverFrom(backup, tombstones []byte) {
	cfg := n.Core.Config
	cfg.Store.NodeID = n.Core.Store.Identity().NodeID
	n.Succeeds(n.Close())
	n.Succeeds(os.RemoveAll(filepath.Join(n.Dir, "raft")))

	r, err := snapshot.NewDisasterRestore(cfg, bytes.NewReader(backup), nil)
	n.Succeeds(err)
	defer r.Wipe()
	_, err = r.ReadTombstones(bytes.NewReader(tombstones))
	n.Succeeds(err)
	_, _, err = r.SubmitShare(n.Share)
	n.Succeeds(err)
	_, err = r.Prepare(false)
	n.Succeeds(err)
	recovered, err := r.Commit()
	n.Succeeds(err)

	n.Root = recovered.RootToken.Reveal()
	n.Open()
	n.Unseal()
}
