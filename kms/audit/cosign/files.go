package cosign

import (
	"path"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// keptFile, beside a tree's tiles, is a JSON object: witness's key → kept.
const keptFile = "witnesses"

// kept is what outlasts a restart.
type kept struct {
	Checkpoint  string `json:"checkpoint,omitempty"` // the last that the witness cosigned, as its log signed it
	Cosignature string `json:"cosignature,omitempty"`
	Held        int64  `json:"held,omitzero"` // size that the witness last named or took
	Sent        int64  `json:"sent,omitzero"` // size that it may have taken since
}

// logOf returns the entry of a tree. The first call reads what is kept, and drops what does not verify:
// a witness tells its size again, and cosigns again.
func (s *Service) logOf(t *auditstate.Tree) *log {
	s.mu.Lock()
	l := s.logs[t.ID]
	s.mu.Unlock()
	if l != nil {
		return l
	}
	var all map[string]kept
	if text, err := s.node.Audit.Tree(t.ID).ReadNote(keptFile); err == nil {
		_ = json.Unmarshal(text, &all)
	}
	l = new(log)
	for _, w := range s.witnesses {
		saved := all[w.Key]
		k := &link{kept: kept{Held: max(saved.Held, 0), Sent: max(saved.Sent, 0)}}
		if head, err := parse(saved.Checkpoint); err == nil && path.Base(head.Origin) == t.ID {
			if c, err := w.Verify([]byte(saved.Checkpoint), []byte(saved.Cosignature)); err == nil {
				k.Checkpoint, k.Cosignature, k.size, k.time = saved.Checkpoint, string(c.Line), head.N, c.Time
			}
		}
		l.links = append(l.links, k)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.logs[t.ID] == nil {
		s.logs[t.ID] = l
	}
	return s.logs[t.ID]
}

func (s *Service) writeKept(id string, l *log) error {
	return s.write(id, keptFile, func() ([]byte, error) {
		all := map[string]kept{}
		for i, k := range l.links {
			all[s.witnesses[i].Key] = k.kept
		}
		return json.Marshal(all, json.Deterministic(true))
	})
}

// writeCheckpoint writes the latest checkpoint with its cosignatures, for a copy that is verified offline.
func (s *Service) writeCheckpoint(id string, l *log) error {
	return s.write(id, auditproof.CheckpointFile, func() ([]byte, error) { return l.latest.text(), nil })
}

// write replaces a file of a tree. It calls content under the lock, so the last write has the newest state.
func (s *Service) write(id, name string, content func() ([]byte, error)) error {
	s.files.Lock()
	defer s.files.Unlock()
	s.mu.Lock()
	text, err := content()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return s.node.Audit.Tree(id).WriteNote(name, text)
}
