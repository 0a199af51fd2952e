package auditproof

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

// ErrQuorum means that a checkpoint is signed by its log, but not by the witnesses that the trust file demands.
var ErrQuorum = errors.New("the checkpoint lacks the cosignatures that the trust file requires")

// Checkpoint is a verified checkpoint.
type Checkpoint struct {
	Origin string
	tlog.Tree
	Cosigned []Cosignature // by witnesses of the trust file
}

// Cosignature is a witness's word that, at that time, it had seen no other history of the log
// (c2sp.org/tlog-cosignature).
type Cosignature struct {
	Witness string    `json:"witness"`
	Time    time.Time `json:"time"`
}

// OpenCheckpoint verifies a signed checkpoint. With ErrQuorum, it returns the checkpoint too. Other
// errors: ErrUnknownLog, and those of a malformed or wrongly signed note.
func (t *Trust) OpenCheckpoint(signed []byte) (*Checkpoint, error) {
	origin, _, _ := strings.Cut(string(signed), "\n")
	policy, err := t.Policy(origin)
	if err != nil {
		return nil, err
	}
	n, err := note.Open(signed, t)
	if _, unsigned := errors.AsType[*note.UnverifiedNoteError](err); unsigned || err == nil && !slices.ContainsFunc(n.Sigs, func(s note.Signature) bool { return s.Name == origin }) {
		return nil, errors.New("the checkpoint is not signed by the key that the trust file has for its log")
	} else if err != nil {
		return nil, fmt.Errorf("the checkpoint was changed: %w", err)
	}
	parsed, err := torchwood.ParseCheckpoint(n.Text)
	if err != nil {
		return nil, err
	}
	for _, sig := range n.UnverifiedSigs {
		if slices.ContainsFunc(t.witnesses, func(v note.Verifier) bool { return v.Name() == sig.Name || v.KeyHash() == sig.Hash }) {
			return nil, fmt.Errorf("the cosignature of %.200q is not by the key that the trust file has for that witness", sig.Name)
		}
	}
	c := &Checkpoint{Origin: origin, Tree: parsed.Tree}
	for _, sig := range n.Sigs {
		if at, err := torchwood.CosignatureTimestamp(sig); err == nil && sig.Name != origin {
			c.Cosigned = append(c.Cosigned, Cosignature{sig.Name, time.Unix(at, 0).UTC()})
		}
	}
	if policy.Check(origin, n.Sigs) != nil {
		return c, ErrQuorum
	}
	return c, nil
}
