package auditquery

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/node"
)

// maxSettled limits a historyCursor, which must fit into a URL.
const maxSettled = 64

// allKinds is the kind of a query for the changes to all objects.
const allKinds = "all"

// subject says whose history a query asks for.
type subject struct {
	Kind   string `json:"kind"`
	Parent string `json:"parent,omitzero"` // the mount, without auth/, or the issuer; "" for any
	Name   string `json:"name,omitzero"`

	// To isn't part of the filter, because later records say where the mount was and how a write ended.
	To time.Time `json:"to,omitzero"`
}

// historyCursor is what the newer records of a history say about the older ones.
type historyCursor struct {
	mountTrail
	Settled []string `json:"s,omitempty"` // proposals whose outcome has been seen, but whose intent hasn't
	Absent  bool     `json:"n,omitzero"`  // the subject didn't exist, because its next change created it

	// Expected is the fingerprint of the settings that the last listed change replaced, and Of is that object's name.
	Expected string `json:"e,omitzero"`
	Of       string `json:"o,omitzero"`
}

// History returns one page of the changes to one object that grants access, or of all changes, newest first.
// Capabilities and errors are as for Search.
func (s *Service) History(ctx context.Context, c *node.Call, rawQuery string) (out wire.AuditHistory, err error) {
	err = s.run(ctx, c, operationHistory, rawQuery, func(f *fanout) {
		h := &history{subject: f.query.History, historyCursor: &f.cursor.History, parts: f.parts}
		h.kind = objectKinds[h.Kind]
		h.kindOfWrite = kindsOfWrites(h.Kind)

		f.round(ctx)
		out.Changes = h.changes(f.mergeUpToGap())
		for _, change := range out.Changes {
			f.dependsOn(change.Time)
		}

		f.lacks = h.lacks
		out.AuditCoverage = f.advance()
	})
	return out, err
}

func parseHistoryQuery(raw string) (*query, error) {
	p, err := parseParameters(raw)
	if err != nil {
		return nil, err
	}

	kinds := append(slices.Sorted(maps.Keys(objectKinds)), allKinds)
	of := subject{Kind: p.choice("kind", kinds...), To: p.time("to")}
	p.require(of.Kind != "", "kind must be one of %s", strings.Join(kinds, ", "))
	name := p.text("name")
	q := &query{
		terms:       terms{Mode: newestFirst},
		after:       p.raw("after"),
		limit:       cmp.Or(int(p.number("limit", maxLimit)), defaultLimit),
		nodes:       p.list("node"),
		skipRemoved: p.flag("skip_removed"),
	}
	q.Filter.From = p.time("from")
	p.require(of.To.IsZero() || !of.To.Before(q.Filter.From), "the time range ends before it begins")
	if err := p.finish(); err != nil {
		return nil, err
	}

	if of.Kind == allKinds {
		if name != "" {
			return nil, badRequest("kind=all lists the changes to every object, so leave out the name")
		}
		q.History = of
		q.Filter.Operations = allOperations()
		return q, nil
	}

	kind := objectKinds[of.Kind]
	of.Parent, of.Name = kind.split(name)
	switch {
	case of.Parent+of.Name == "" || strings.ContainsAny(name, "*,"):
		return nil, badRequest("name must be the name of one object, without a wildcard; " +
			"to list the changes to every object, use kind=all")
	case of.Parent != "" && kind.related == nil:
		return nil, badRequest("%s names can't contain a slash", kind.noun)
	}
	q.History = of
	q.Filter.Operations = kind.operations(of.Name)
	return q, nil
}

// history turns records into changes.
type history struct {
	subject
	*historyCursor
	kind  objectKind // zero for allKinds
	lacks []string   // caveats
	parts []*part

	kindOfWrite map[string]string // operation → kind of the objects that it writes
}

// changes returns the subject's changes among records, which are newest first.
func (h *history) changes(records []wire.AuditRecord) (listed []wire.AuditChange) {
	for _, hit := range records {
		r := parseRecord(hit.Line)
		if !h.mayHaveEffect(r) || h.listedFromAnotherLog(r, hit.Time) {
			continue
		}

		change := wire.AuditChange{
			Time:      hit.Time,
			Node:      hit.Node,
			Seq:       hit.Seq,
			RequestID: r.RequestID,
			Operation: r.Operation,
			Caller:    r.caller(),
			Accessor:  r.Accessor,
			Address:   r.Remote,
			Uncertain: !r.isCertain(),
		}
		if change.Uncertain {
			change.Notes = []string{"The log doesn't show whether this change took effect."}
		}

		inPeriod := h.To.IsZero() || hit.Time.Before(h.To)
		h.describe(r, &change, inPeriod)
		if change.Summary == "" || !inPeriod {
			continue
		}

		if h.Later != "" {
			change.Notes = append(change.Notes, h.Later)
			h.Later = ""
		}
		listed = append(listed, change)
	}
	return listed
}

// describe fills in what a record did to the subject. It leaves the summary empty if the record is about something
// else.
func (h *history) describe(r *record, change *wire.AuditChange, inPeriod bool) {
	change.Action = wire.AuditRelated
	if isMountEvent(r.Operation) {
		switch h.followMount(r, inPeriod) {
		case unrelatedMount:
			return
		case predecessor:
			change.Summary = describeMountEvent(r, "another mount at")
			change.Notes = append(change.Notes, "For that mount's history, end the period before this time.")
			return
		}
	}

	switch {
	case r.Operation == operationRestore && h.Kind == allKinds:
		summarizeRestore(r, change)
	case r.Operation == operationRestore:
		h.describeRestore(r, change)
	case r.Operation == operationRecovery:
		h.describeRecovery(change)
	default:
		h.describeWrite(r, change)
	}
	if change.Summary == "" && h.Kind == allKinds {
		describeOperation(r, change)
	}

	if change.Summary != "" {
		isOneObject := h.Parent != "" || (h.Kind != allKinds && h.kind.related == nil)
		h.Absent = isOneObject && change.Action == wire.AuditCreated
	}
}

// describeWrite fills in a write to the subject, or to its mount, issuer, or key.
func (h *history) describeWrite(r *record, change *wire.AuditChange) {
	name := h.kindOfWrite[r.Operation]
	kind, isWrite := objectKinds[name]
	if isWrite {
		change.Name = h.nameIn(kind, r)
	}
	if change.Name == "" {
		change.Summary = h.describeRelated(r)
		return
	}

	change.Kind = name
	readSettings(r, change)
	if h.Kind != allKinds {
		h.checkContinuity(change)
	}
	verb := strings.Replace(change.Action, wire.AuditWritten, "wrote", 1)
	change.Summary = fmt.Sprintf("%s %s %s", verb, kind.noun, change.Name)
}

// isCertain reports whether the record shows that its write took effect.
func (r *record) isCertain() bool { return r.Outcome == audit.OutcomeOK }

// listedFromAnotherLog reports whether r is the second record of a change that both a follower and the leader recorded.
// It must stand in for the first one if that log wasn't searched, as when a node has asked for its own removal.
func (h *history) listedFromAnotherLog(r *record, at time.Time) bool {
	other := cmp.Or(r.Fields["asked_by"], r.Fields["relayed_to"])

	return slices.ContainsFunc(h.parts, func(p *part) bool {
		_, oldest := p.beginning()
		return p.id == other && p.Why == "" && !oldest.After(at)
	})
}

// mayHaveEffect reports whether r stands for a write that took effect or may have. An intent does only if it has no
// outcome.
func (h *history) mayHaveEffect(r *record) bool {
	write := r.Proposal
	if r.Operation == "sys/init" { // its records have no proposal ID
		write = r.Operation + r.RequestID
	}
	if r.Type == audit.TypeOutcome && write != "" {
		h.Settled = append(h.Settled[max(0, len(h.Settled)+1-maxSettled):], write)
	}
	if i := slices.Index(h.Settled, write); r.Type == audit.TypeIntent && i >= 0 {
		h.Settled = slices.Delete(h.Settled, i, i+1)
		return false
	}

	op, _ := operation.Named(r.Operation)
	neverProposed := r.Type == audit.TypeRequest && !op.Local
	repeated := r.Fields["idempotent"] == "repeated"
	if neverProposed || repeated || r.Fields[wire.AuditUnchanged] == "true" {
		return false
	}
	return r.Type == audit.TypeIntent || r.Outcome == audit.OutcomeOK || r.Outcome == audit.OutcomeUnknown
}

// nameIn returns the subject's full name in a record, or "" if the record is about another object.
func (h *history) nameIn(kind objectKind, r *record) string {
	parent, name, ok := kind.objectIn(r)
	if !ok || !h.isSubject(parent, name) {
		return ""
	}
	return path.Join(parent, name)
}

func (h *history) isSubject(parent, name string) bool {
	sameName := name == h.Name || (h.kind.anyCase && strings.EqualFold(name, h.Name))
	return h.Kind == allKinds || (sameName && h.hasParent(parent))
}

// describeRelated returns the summary of an event that can affect the subject, or "" if r can't.
func (h *history) describeRelated(r *record) string {
	verb := path.Base(r.Operation) + "d" // deleted or undeleted

	switch r.Operation {
	case operationMove, operationDisable, operationUndelete:
		return describeMountEvent(r, "the mount")
	case "jwt/issuers/delete", "jwt/issuers/undelete":
		issuer, _, _ := strings.Cut(strings.TrimPrefix(r.Path, "jwt/issuers/"), "/")
		if h.hasParent(issuer) {
			return verb + " the issuer " + issuer
		}
	case "transit/keys/delete", "transit/keys/undelete":
		if key := h.nameIn(objectKinds[changes.ApprovalRule], r); key != "" {
			return verb + " the key " + key
		}
	}
	return ""
}
