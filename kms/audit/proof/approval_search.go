package proof

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/approval"
)

const (
	searchTime      = 6 * time.Second // for one node's search; it must be shorter than a node.Question's timeout
	searchHeadStart = time.Second     // how long a search runs before it yields to other requests
	clockMargin     = time.Hour       // a request has the cluster's time, but a record has its node's time
	maxWithheld     = 10_000          // withheld responses that one search remembers
)

// signatureQuery asks a node for the records of a request's signatures. Its JSON is part of the peer protocol.
type signatureQuery struct {
	Key     string    `json:"key"`
	ID      string    `json:"id"`
	Digests []string  `json:"digests"`
	Since   time.Time `json:"since"`
	Until   time.Time `json:"until"`
}

// signatureRecords is a node's response to a signatureQuery.
type signatureRecords struct {
	Seqs map[string]uint64 `json:"seqs"`          // digest → the record of its newest signature
	Gap  string            `json:"gap,omitempty"` // why the node may have signed other digests too
}

// locateSignatures asks all nodes for a record of each digest. gaps describes the logs that weren't fully searched.
func (s *Service) locateSignatures(
	ctx context.Context, r *approval.Request, digests []string,
) (locations map[string]wire.AuditReceiptRequest, gaps []string, err error) {
	created := r.Created
	if v := s.node.Replica.View(); v != nil {
		created -= v.Ahead // audit records are dated by the wall clock
	}

	answers, err := s.askSignatures.AskAll(ctx, signatureQuery{
		Key:     r.Key,
		ID:      r.ID,
		Digests: digests,
		Since:   time.Unix(0, created).Add(-clockMargin),
		Until:   time.Unix(0, r.Expires).Add(clockMargin),
	})
	if err != nil {
		return nil, nil, err
	}

	locations = map[string]wire.AuditReceiptRequest{}
	for _, answer := range answers {
		id := answer.Member.NodeID
		for digest, seq := range answer.Value.Seqs {
			locations[digest] = wire.AuditReceiptRequest{Node: id, Seq: seq}
		}

		switch {
		case answer.Why != "":
			gaps = append(gaps, fmt.Sprintf("the audit log of node %s couldn't be searched (%s)", id, answer.Why))
		case answer.Member.Rejoined > created:
			gaps = append(gaps, fmt.Sprintf("node %s was replaced after the request was made", id))
		case answer.Value.Gap != "":
			gaps = append(gaps, fmt.Sprintf("on node %s, %s", id, answer.Value.Gap))
		}
	}
	return locations, gaps, nil
}

// ownSignatures is one node's side of locateSignatures.
func (s *Service) ownSignatures(ctx context.Context, q signatureQuery) (signatureRecords, error) {
	ctx, cancel := context.WithTimeout(ctx, searchTime)
	defer cancel()

	extent := s.node.Audit.Extent()
	seqs := extent.Span
	if extent.Oldest.After(q.Since) {
		seqs.From = 1 // the scan then reports pruned records as a hole
	}

	search := signatureSearch{
		query:    q,
		found:    signatureRecords{Seqs: map[string]uint64{}},
		withheld: map[string]bool{},
	}
	err := s.node.Audit.Scan(ctx, audit.Scan{
		Seqs:      seqs,
		Backward:  true,
		Since:     q.Since,
		Until:     q.Until,
		Terms:     [][]audit.Term{{{Value: q.Key}}},
		HeadStart: searchHeadStart,
		Visit:     search.visit,
	})
	if errors.Is(err, context.DeadlineExceeded) {
		search.found.Gap = "the search of the audit log timed out"
		return search.found, nil
	}
	return search.found, err
}

// signatureSearch reads a log backward, so it learns that a signature was withheld before it reaches that signature.
type signatureSearch struct {
	query    signatureQuery
	found    signatureRecords
	withheld map[string]bool // the IDs of API requests whose signature was made but never returned
}

// visit examines one record, and reports whether the search should continue.
func (s *signatureSearch) visit(batch []audit.Entry) bool {
	if batch[0].Hole != nil {
		s.found.Gap = "part of the audit log is no longer available"
		return true
	}

	record := &batch[0].Record
	digest := record.Fields[wire.AuditApprovalDigest]
	ofRequest := record.Key == s.query.Key && record.Fields[wire.AuditApprovalID] == s.query.ID
	wanted := slices.Contains(s.query.Digests, digest) && s.found.Seqs[digest] == 0
	if !ofRequest || !wanted {
		return true
	}

	// The strings are cloned because the scan reuses its buffer.
	switch {
	case record.Outcome == audit.OutcomeWithheld:
		s.withheld[strings.Clone(record.RequestID)] = true
	case record.Outcome == audit.OutcomeOK && !s.withheld[record.RequestID]:
		s.found.Seqs[strings.Clone(digest)] = record.Seq
	}

	if len(s.withheld) > maxWithheld {
		s.found.Gap = "too many of the request's signatures were withheld"
		return false
	}
	return len(s.found.Seqs) < len(s.query.Digests)
}
