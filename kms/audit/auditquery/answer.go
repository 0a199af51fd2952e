package auditquery

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/raftstore"
)

// Limits of one node's answer.
const (
	maxLineBytes      = 1 << 20
	maxGroups         = 20_000
	maxPeerGroupBytes = maxPacked * 3 / 4 // leaves room for the groups that a count adds beyond its limit
)

// matchRules is raised when a filter changes its meaning. See differsWithoutRules and differsUnderRules1.
// From 3 on, a URL matches its HMACs.
const matchRules = 3

// maxRecorded is the number of follow questions that a node remembers. A forgotten one is recorded
// again.
const maxRecorded = 256

// stoppedBusy is the Progress.Stopped of a node whose time ran out before a reader was free.
const stoppedBusy = "busy"

// question asks one node for one page. Its JSON is part of the peer protocol.
type question struct {
	Terms  terms  `json:"terms"`
	After  uint64 `json:"after"`
	Before uint64 `json:"before"` // 0 for the end of the log
	Limit  int    `json:"limit"`
	From   string `json:"from"` // node ids
	To     string `json:"to"`

	InParts bool   `json:"in_parts,omitzero"` // the asking node can fetch a page in several messages
	Rest    string `json:"rest,omitzero"`     // the Rest of the previous message

	// The caller, for the audit record.
	RequestID   string `json:"request_id"`
	Remote      string `json:"remote"`
	Accessor    string `json:"accessor"`
	DisplayName string `json:"display_name"`
	Application string `json:"application"`

	// Release 0.6.0 rejects a question that has either of these.
	Trace *audit.Trace `json:"trace,omitzero"`
	Role  string       `json:"role,omitzero"`
}

// answer is one node's page. Its JSON is part of the peer protocol.
type answer struct {
	LastSeq  uint64           `json:"last_seq"` // the newest record when the question arrived
	Time     time.Time        `json:"time"`
	Hits     []search.Hit     `json:"hits,omitempty"`
	Counts   wire.AuditCounts `json:"counts,omitzero"`
	Progress search.Progress  `json:"progress"`
	Rules    int              `json:"rules,omitzero"` // the node's matchRules
	Rest     string           `json:"rest,omitzero"`  // the ticket for the page's remaining groups
}

// refusal returns the error of a node that does not answer. why is a wire.AuditNode constant.
func refusal(why string) error { return &raftstore.PeerError{Code: why, Text: why} }

// answer records the question and then reads this node's log.
func (s *Service) answer(ctx context.Context, q *question) (*answer, error) {
	if q.Rest != "" {
		return s.held.take(q.Rest) // the first message recorded the question
	}
	a := &answer{Time: clock.Now().UTC(), LastSeq: s.node.Audit.Committed(), Rules: matchRules}
	if q.After > a.LastSeq || q.Before > a.LastSeq+1 {
		return nil, refusal(wire.AuditNodeReplaced)
	}
	if err := s.record(q); err != nil {
		return nil, refusal(wire.AuditNodeUnavailable)
	}
	ctx, cancel := context.WithTimeout(ctx, s.scanTime)
	defer cancel()
	select {
	case s.scans <- struct{}{}:
		defer func() { <-s.scans }()
	case <-ctx.Done():
		a.Progress.Stopped = stoppedBusy
		return a, nil
	}
	q.Before = cmp.Or(q.Before, a.LastSeq+1)
	if filter := &q.Terms.Filter; filter.KID != "" && filter.KIDKey == "" {
		v := s.node.Replica.View()
		if v == nil {
			return nil, refusal(wire.AuditNodeSealed)
		}
		filter.MayHaveKID = mayHaveKID(v.State, filter.KID)
	}
	read := s.find
	if q.Terms.Mode == counting {
		read = s.count
	}
	return a, read(ctx, q, a)
}

// record makes the question durable, unless an earlier round of the same request has done so.
func (s *Service) record(q *question) error {
	s.mu.Lock()
	repeated := slices.Contains(s.recorded, q.RequestID)
	s.mu.Unlock()
	if repeated && q.Terms.Mode == following {
		return nil
	}

	fields := map[string]string{"asked_by": q.From, "mode": string(q.Terms.Mode), "question": q.Terms.String()}
	if q.Role != "" {
		fields[wire.AuditCallerRole] = q.Role
	}
	err := s.node.Audit.Append(&audit.Record{
		Type: audit.TypeNode, Operation: operationQuestion, Outcome: audit.OutcomeOK,
		RequestID: q.RequestID, Trace: q.Trace,
		Remote: q.Remote, Accessor: q.Accessor, DisplayName: q.DisplayName, Application: q.Application,
		Fields: fields,
	})
	if err == nil && q.Terms.Mode == following {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.recorded = append(s.recorded[max(0, len(s.recorded)+1-maxRecorded):], q.RequestID)
	}
	return err
}

func (s *Service) find(ctx context.Context, q *question, a *answer) error {
	found, err := search.Find(ctx, s.node.Audit, search.Query{
		Filter: q.Terms.Filter, NewestFirst: q.Terms.Mode == newestFirst, After: q.After, Before: q.Before, Limit: q.Limit, Bytes: maxLineBytes,
	})
	if err != nil {
		return err
	}
	a.Progress = found.Progress
	for _, hit := range found.Hits {
		if q.Terms.Mode != following || !isEcho(hit.Line, q.Accessor) {
			a.Hits = append(a.Hits, hit)
		}
	}
	return nil
}

// isEcho reports whether a line records anybody's following, or a search by the follower.
func isEcho(line, follower string) bool {
	if !strings.Contains(line, operationSearch) && !strings.Contains(line, operationQuestion) {
		return false
	}
	var r struct {
		Operation string            `json:"operation"`
		Outcome   string            `json:"outcome"`
		Accessor  string            `json:"accessor"`
		Fields    map[string]string `json:"fields"`
	}
	if json.Unmarshal([]byte(line), &r) != nil || r.Operation != operationSearch && r.Operation != operationQuestion {
		return false
	}
	return r.Outcome == audit.OutcomeOK && (r.Accessor == follower || mode(r.Fields["mode"]) == following)
}

func (s *Service) count(ctx context.Context, q *question, a *answer) error {
	query := q.Terms.countQuery()
	query.After, query.Before, query.Groups, query.Totals = q.After, q.Before, s.maxGroups, s.totals
	if q.From != s.self && !q.InParts {
		query.Bytes = maxPeerGroupBytes
	}
	counts, err := search.Count(ctx, s.node.Audit, query)
	if err != nil {
		return err
	}
	a.Progress = counts.Progress
	a.Counts = wire.AuditCounts{Total: wire.AuditTally(counts.Total), Unpaired: counts.Unpaired}
	for _, g := range counts.Groups {
		a.Counts.Groups = append(a.Counts.Groups, wire.AuditGroup{Values: g.Values, Start: g.Start, AuditTally: wire.AuditTally(g.Tally)})
	}
	return nil
}
