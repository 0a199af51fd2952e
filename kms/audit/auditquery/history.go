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
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
)

// Limits of a historyCursor, which must fit into a URL.
const (
	maxFormerPaths = 16
	maxSettled     = 64
)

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
	FormerPaths []string `json:"p,omitempty"` // of the subject's mount
	Settled     []string `json:"s,omitempty"` // proposals whose outcome has been seen, but whose intent hasn't

	// Expected is the fingerprint of the settings that the last listed change replaced, and Of is that object's name.
	Expected string `json:"e,omitzero"`
	Of       string `json:"o,omitzero"`
}

// History returns one page of the changes to a policy, a role, or another object that grants access, newest first.
// Capabilities and errors are as for Search.
func (s *Service) History(ctx context.Context, c *node.Call, rawQuery string) (out wire.AuditHistory, err error) {
	err = s.run(ctx, c, operationHistory, rawQuery, func(f *fanout) {
		h := &history{subject: f.query.History, historyCursor: &f.cursor.History}
		h.kind = objectKinds[h.Kind]

		f.round(ctx)
		out.Changes = h.changes(merge(f.parts, newestFirst, f.query.limit))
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

	kinds := slices.Sorted(maps.Keys(objectKinds))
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

	kind := objectKinds[of.Kind]
	of.Parent, of.Name = kind.split(name)
	switch {
	case of.Parent+of.Name == "" || strings.ContainsAny(name, "*,"):
		return nil, badRequest("name must be the name of one object, without a wildcard")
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
	kind  objectKind
	lacks []string // caveats
}

// changes returns the subject's changes among records, which are newest first.
func (h *history) changes(records []wire.AuditRecord) (changes []wire.AuditChange) {
	for _, hit := range records {
		r := parseRecord(hit.Line)
		if !h.mayHaveEffect(r) {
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
			Uncertain: r.Outcome != audit.OutcomeOK,
		}
		if change.Uncertain {
			change.Notes = []string{"The log doesn't show whether this change took effect."}
		}

		if h.kind.isRelated(r.Operation) {
			change.Action = wire.AuditRelated
			change.Summary = h.describeRelated(r)
		} else if change.Name = h.nameIn(r); change.Name != "" {
			readSettings(r, &change)
			h.checkContinuity(&change)
			verb := strings.Replace(change.Action, wire.AuditWritten, "wrote", 1)
			change.Summary = fmt.Sprintf("%s %s %s", verb, h.kind.noun, change.Name)
		}

		inPeriod := h.To.IsZero() || hit.Time.Before(h.To)
		if change.Summary != "" && inPeriod {
			changes = append(changes, change)
		}
	}
	return changes
}

// mayHaveEffect reports whether r stands for a write that took effect or may have. An intent does only if it has no
// outcome.
func (h *history) mayHaveEffect(r *record) bool {
	if r.Type == audit.TypeOutcome && r.Proposal != "" {
		h.Settled = append(h.Settled[max(0, len(h.Settled)+1-maxSettled):], r.Proposal)
	}
	if i := slices.Index(h.Settled, r.Proposal); r.Type == audit.TypeIntent && i >= 0 {
		h.Settled = slices.Delete(h.Settled, i, i+1)
		return false
	}

	neverProposed := r.Type == audit.TypeRequest
	repeated := r.Fields["idempotent"] == "repeated"
	if neverProposed || repeated || r.Fields[wire.AuditUnchanged] == "true" {
		return false
	}
	return r.Type == audit.TypeIntent || r.Outcome == audit.OutcomeOK || r.Outcome == audit.OutcomeUnknown
}

// nameIn returns the subject's full name in a record, or "" if the record is about another object.
func (h *history) nameIn(r *record) string {
	parent, name, ok := h.kind.objectIn(r)
	sameName := name == h.Name || (h.kind.anyCase && strings.EqualFold(name, h.Name))
	if !ok || !sameName || !h.hasParent(parent) {
		return ""
	}
	return path.Join(parent, name)
}

func (h *history) hasParent(parent string) bool {
	return h.Parent == "" || h.Parent == parent || slices.Contains(h.FormerPaths, parent)
}

func (h *history) hasMount(mount string) bool {
	parent, isAuth := strings.CutPrefix(mount, "auth/")
	return isAuth == h.kind.inAuth && h.hasParent(parent)
}

// describeRelated returns the summary of an event that can affect the subject, or "" if r can't.
func (h *history) describeRelated(r *record) string {
	mount, to := r.Fields["mount"], r.Fields["to"]
	verb := path.Base(r.Operation) + "d" // moved, deleted, or undeleted

	switch r.Operation {
	case operationRestore:
		return "restored a backup, which may have reverted this object"
	case operationRecovery:
		return "recovered the cluster from a backup, which may have reverted this object"
	case operationMove, operationUndelete:
		if h.hasMount(to) || h.hasMount(mount) {
			h.followMount(mount)
			return fmt.Sprintf("%s the mount %s to %s", verb, mount, to)
		}
	case operationDisable:
		if h.hasMount(mount) {
			return fmt.Sprintf("disabled the mount %s and everything in it", mount)
		}
	case "jwt/issuers/delete", "jwt/issuers/undelete":
		issuer, _, _ := strings.Cut(strings.TrimPrefix(r.Path, "jwt/issuers/"), "/")
		if h.hasParent(issuer) {
			return verb + " the issuer " + issuer
		}
	default:
		if key := h.nameIn(r); key != "" {
			return verb + " the key " + key
		}
	}
	return ""
}

// followMount includes the older records of a path that the subject's mount has had.
func (h *history) followMount(mount string) {
	switch {
	case h.hasMount(mount):
	case len(h.FormerPaths) >= maxFormerPaths:
		h.lacks = append(h.lacks, "the mount was moved too often to follow; its earlier history is under "+mount)
	default:
		h.FormerPaths = append(h.FormerPaths, strings.TrimPrefix(mount, "auth/"))
	}
}
