package kmstest

// LastChange returns the index of the last log entry that was not a checkpoint of the audit log. Use it
// to show that something writes nothing: the state's index moves in the background.
func (n *Node) LastChange() uint64 {
	n.T.Helper()
	if !n.Checkpoints.Begun() { // that is a change, so get it over with
		_, err := n.Checkpoints.Checkpoint(n.T.Context())
		n.Succeeds(err)
	}
	return n.Core.Replica.View().LastChange()
}
