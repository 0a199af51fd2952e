package auditproof

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
)

// When a record was hashed.
const (
	HashedWhenWritten = "when_written" // from the memory of the process that wrote it
	HashedReadBack    = "read_back"    // from disk, after that process had ended
	HashedAdopted     = "adopted"      // from disk, when the tree began
)

// Receipt is what a valid receipt says.
type Receipt struct {
	Record   string        `json:"record"` // the line of the log: a JSON object
	NodeID   string        `json:"node_id"`
	Seq      uint64        `json:"seq"`
	Hashed   string        `json:"hashed"` // one of the Hashed constants
	Origin   string        `json:"origin"`
	Size     int64         `json:"size"`     // of the checkpoint
	Accepted time.Time     `json:"accepted"` // when the cluster accepted the checkpoint
	Cosigned []Cosignature `json:"cosigned,omitempty"`
}

// FormatReceipt returns a c2sp.org/tlog-proof. Its extra data is the record's line, a line break,
// and the signed statement of the same head.
func FormatReceipt(line []byte, index int64, proof tlog.RecordProof, checkpoint, statement []byte) []byte {
	return torchwood.FormatProofWithExtraData(index, slices.Concat(line, []byte("\n"), statement), proof, checkpoint)
}

// OpenReceipt verifies a receipt. Errors include those of OpenCheckpoint.
func (t *Trust) OpenReceipt(saved []byte) (*Receipt, error) {
	text, err := plain(saved)
	if err != nil {
		return nil, err
	}
	if n := strings.Count(text, receiptHeader); n > 1 {
		return nil, fmt.Errorf("the file contains %d receipts, so none was checked; save each receipt in its own file",
			n)
	}
	extra, err := torchwood.ProofExtraData([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("it isn't a receipt from 'signet audit prove': %w", err)
	}
	proof, signed, whole := strings.Cut(text, "\n\n")
	if !whole {
		return nil, errors.New("the receipt has no checkpoint; it was probably truncated or lost its empty lines, " +
			"so copy it again")
	}
	c, err := t.OpenCheckpoint([]byte(signed))
	if err != nil {
		return nil, err
	}
	line, statement, _ := bytes.Cut(extra, []byte("\n"))
	if err := t.checkInclusion(c.Origin, tlog.RecordHash(line), text); err != nil {
		return nil, err
	}
	tree, err := OpenStatement(statement, t)
	if err != nil {
		return nil, err
	}
	if tree.Origin != c.Origin || TreeOf(tree.AuditTreeHead) != c.Tree {
		return nil, errors.New("the receipt's tree statement belongs to another checkpoint")
	}
	r := &Receipt{Record: string(line), NodeID: tree.NodeID, Origin: c.Origin, Size: c.N, Accepted: tree.Time, Cosigned: c.Cosigned}
	var index uint64
	_, rest, _ := strings.Cut(proof, "\nindex ")
	if _, err := fmt.Sscanf(rest, "%d", &index); err != nil {
		return nil, err
	}
	r.Seq = tree.FirstSeq + index
	if r.Hashed = HashedAt(tree, r.Seq); !strings.HasPrefix(r.Record, fmt.Sprintf(`{"seq":%d,`, r.Seq)) {
		return nil, errors.New("the receipt proves only the placeholder for a lost record, not the record itself")
	}
	return r, nil
}

// checkInclusion verifies that a c2sp.org/tlog-proof leads from a leaf to its checkpoint.
func (t *Trust) checkInclusion(origin string, leaf tlog.Hash, proof string) error {
	policy, err := t.Policy(origin)
	if err != nil {
		return err
	}
	if err := torchwood.VerifyProof(policy, leaf, []byte(proof)); err != nil {
		return fmt.Errorf("the record or its proof was changed: %w", err)
	}
	return nil
}

// HashedAt returns when a record of a tree was hashed, as one of the Hashed constants.
func HashedAt(t *wire.AuditTree, seq uint64) string {
	switch {
	case seq <= t.Adopted:
		return HashedAdopted
	case slices.ContainsFunc(t.ReadBack, func(s wire.AuditSeqs) bool { return s.Has(seq) }):
		return HashedReadBack
	}
	return HashedWhenWritten
}
