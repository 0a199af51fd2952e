package offline

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"time"

	"github.com/signet-kms/signet/kms/backup"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// Snapshot is the unencrypted metadata of a backup.
type Snapshot struct {
	ClusterID       string    `json:"cluster_id"`
	ClusterEpoch    uint64    `json:"cluster_epoch"`
	Index           uint64    `json:"index"`
	Term            uint64    `json:"term"` // version of the encryption barrier's key; not a raft term
	Time            time.Time `json:"time"` // time of the most recent change in the backup
	Made            time.Time `json:"made"` // when the backup began, by the writing node's clock
	Node            string    `json:"node"` // node that wrote the backup
	Software        string    `json:"software"`
	Shares          int       `json:"shares"`
	Threshold       int       `json:"threshold"`
	ShareGeneration uint32    `json:"share_generation"`
	Members         []string  `json:"members"`    // node ids, excluding removed nodes
	StateSize       int64     `json:"state_size"` // size of the encrypted state, in bytes
	SHA256          string    `json:"sha256"`     // hash of the whole file, in hex
}

// InspectSnapshot reads a whole backup and verifies its embedded checksums. A forged file can pass;
// only a server can authenticate a backup. Errors: backup.ErrFormat, read errors from r.
func InspectSnapshot(r io.Reader) (*Snapshot, error) {
	whole := sha256.New()
	in := bufio.NewReader(io.TeeReader(r, whole))
	b, err := backup.NewReader(in)
	if err != nil {
		return nil, err
	}
	if _, err := b.Close(); err != nil {
		return nil, err
	}
	record, err := seal.ParseRecord(b.Seal)
	if err != nil {
		return nil, err
	}
	memberList, err := raftstore.ParseMemberList(b.Roster)
	if err != nil {
		return nil, err
	}
	m := b.Meta
	out := &Snapshot{
		ClusterID: m.ClusterID, ClusterEpoch: m.ClusterEpoch, Index: m.Index, Term: m.Term, Time: m.Time, Made: m.Made,
		Node: m.Node, Software: m.Software, Shares: record.Shares, Threshold: record.Threshold, ShareGeneration: record.Generation,
		StateSize: m.StateSize, SHA256: hex.EncodeToString(whole.Sum(nil)),
	}
	for _, member := range memberList.Members {
		if !member.Removed {
			out.Members = append(out.Members, member.NodeID)
		}
	}
	return out, nil
}
