package alarm

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
)

const (
	opReport          = "alarms" // the peer request, and the purpose of its MACs
	networksPerReport = 1000
)

type question struct {
	Nonce string `json:"nonce"`
	After cursor `json:"after"`
}

// report answers a question. Readers ignore fields and alarms that they do not know.
type report struct {
	Counts   []count          `json:"counts,omitempty"` // the sender's own events in the window
	Active   []key            `json:"active,omitempty"`
	Peaks    map[string]peaks `json:"peaks"`
	Networks []sighting       `json:"networks,omitempty"`
	Next     cursor           `json:"next"`
}

type count struct {
	key
	Events int64 `json:"events"`
}

func (s *Service) fetchReport(ctx context.Context, id string, after cursor) (r report, err error) {
	q := question{random.UUID(), after}
	body, err := s.encode("question "+s.node.Store.Identity().NodeID, q)
	if err == nil {
		body, err = s.node.Store.CallPeer(ctx, id, opReport, body)
	}
	if err == nil {
		err = s.decode("report "+q.Nonce, body, &r)
	}
	return r, err
}

func (s *Service) handleReport(_ context.Context, from string, body []byte) ([]byte, error) {
	var q question
	if err := s.decode("question "+from, body, &q); err != nil {
		return nil, replica.PeerError(err)
	}
	var r report
	for k, c := range s.events.snapshot() {
		r.Counts = append(r.Counts, count{k, c.sum})
	}
	r.Networks, r.Next = s.networks.since(q.After, networksPerReport)
	s.mu.Lock()
	r.Active, r.Peaks = slices.Collect(maps.Keys(s.active)), s.allPeaks()
	s.mu.Unlock()
	return s.encode("report "+q.Nonce, r)
}

// envelope shows that its sender is unsealed. The TLS key on a member's disk must not be enough to
// read the known networks or to suppress an alarm.
type envelope struct {
	Body json.RawMessage `json:"body"`
	MAC  []byte          `json:"mac"`
}

func (e envelope) signed(label string) []byte { return append([]byte(label+"\x00"), e.Body...) }

func (s *Service) encode(label string, message any) (out []byte, err error) {
	barrier := s.node.Proposer.Barrier()
	if barrier == nil {
		return nil, errs.Sealed
	}
	var e envelope
	if e.Body, err = json.Marshal(message); err != nil {
		return nil, err
	}
	if e.MAC, err = barrier.MAC(opReport, e.signed(label)); err != nil {
		return nil, err
	}
	return json.Marshal(e)
}

func (s *Service) decode(label string, body []byte, message any) error {
	barrier := s.node.Proposer.Barrier()
	if barrier == nil {
		return errs.Sealed
	}
	var e envelope
	if json.Unmarshal(body, &e) != nil || barrier.VerifyMAC(opReport, e.signed(label), e.MAC) != nil {
		return errs.Errorf(errs.PermissionDenied, "the request for alarm data did not come from an unsealed node of this cluster")
	}
	return json.Unmarshal(e.Body, message)
}
