package auditproof

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
)

// Files in the directory of a tree, beside its tiles.
const (
	CheckpointFile = "checkpoint"
	StatementFile  = "statement"
)

// statementHeader is the first line of a statement. The second is JSON, so that no reader can take a
// statement for a checkpoint, whose second line is a number.
const statementHeader = "signet audit tree statement v1\n"

// TreeOf converts a head. A root of the wrong length gives a tree that matches no other.
func TreeOf(h wire.AuditTreeHead) tlog.Tree {
	t := tlog.Tree{N: h.Size}
	if len(h.Root) == tlog.HashSize {
		t.Hash = tlog.Hash(h.Root)
	}
	return t
}

// Heads returns the earlier heads of a tree and its latest one, ascending.
func Heads(t *wire.AuditTree) (heads []tlog.Tree) {
	for _, h := range t.Earlier {
		heads = append(heads, TreeOf(h))
	}
	return append(heads, TreeOf(t.AuditTreeHead))
}

// SignCheckpoint returns the checkpoint of a tree, as a signed note.
func SignCheckpoint(t *wire.AuditTree, key note.Signer) ([]byte, error) {
	return note.Sign(&note.Note{Text: torchwood.Checkpoint{Origin: t.Origin, Tree: TreeOf(t.AuditTreeHead)}.String()}, key)
}

// SignStatement returns t as a signed note. It says what a checkpoint cannot, since witnesses refuse
// further lines: the first seq, how far the log was pruned, and which records were read back.
func SignStatement(t *wire.AuditTree, key note.Signer) ([]byte, error) {
	text, err := json.Marshal(t)
	if err != nil {
		return nil, err
	}
	return note.Sign(&note.Note{Text: statementHeader + string(text) + "\n"}, key)
}

// OpenStatement verifies a statement. It must be signed by the key of the log that it describes.
func OpenStatement(signed []byte, keys note.Verifiers) (*wire.AuditTree, error) {
	n, err := note.Open(signed, keys)
	if err != nil {
		return nil, fmt.Errorf("can't verify the audit tree statement: %w", err)
	}
	t := new(wire.AuditTree)
	if text, ok := strings.CutPrefix(n.Text, statementHeader); !ok || json.Unmarshal([]byte(text), t) != nil {
		return nil, errors.New("the audit tree statement has an unknown format; if a later release wrote it, " +
			"upgrade this program")
	}
	for _, sig := range n.Sigs {
		if sig.Name == t.Origin {
			return t, nil
		}
	}
	return nil, errors.New("the audit tree statement is signed by the key of another log")
}
