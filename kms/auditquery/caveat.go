package auditquery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
)

// caveat is a reason for which an answer may lack records although every log was read.
type caveat struct {
	until time.Time // only earlier records may be lacking; zero for any
	text  string
}

// roundedUp formats a time in Unix nanoseconds, so that a question from then on begins after it.
func roundedUp(nanos int64) string {
	return timeOf(nanos).Truncate(time.Second).Add(time.Second).Format(time.RFC3339)
}

// lacksBefore adds a caveat about the records before a time in Unix nanoseconds, if the question
// reaches back to them. The first verb of format gets that time.
func (f *fanout) lacksBefore(nanos int64, format string, args ...any) {
	from, until := f.filter.From, timeOf(nanos)
	if f.query.Mode == following && from.Before(f.cursor.Began) {
		from = f.cursor.Began
	}
	if from.Before(until) {
		f.caveats = append(f.caveats, caveat{until, fmt.Sprintf(format, append([]any{roundedUp(nanos)}, args...)...)})
	}
}

// wantsFormerLogs reports whether the question extends to the logs of nodes that are gone.
func (f *fanout) wantsFormerLogs() bool {
	return !f.query.skipRemoved && f.filter.FromSeq == 0 && f.filter.ToSeq == 0
}

// checkMember accounts for a removed node that had m's id, and is therefore no longer listed.
func (f *fanout) checkMember(m raftstore.Member) {
	if !m.Removed && f.wantsFormerLogs() {
		f.lacksBefore(m.Rejoined, "before %s, the id %s was that of a node that has been removed; read its files, ask for a later time, or skip removed nodes", m.NodeID)
	}
}

// checkRebuild accounts for the members from before a disaster recovery, which are no longer listed.
func (f *fanout) checkRebuild() {
	if r := f.call.View.DisasterRecovery; r != nil && f.wantsFormerLogs() {
		f.lacksBefore(r.Time, "the cluster was rebuilt at %s, and its former nodes cannot be asked; read their files, ask for a later time, or skip removed nodes")
	}
}

// checkMount accounts for the records that the filter's mount has under other paths.
func (f *fanout) checkMount() {
	v, path, key := f.call.View, f.filter.Mount+"/", cmp.Or(f.filter.Key, f.filter.KIDKey)
	if f.filter.Mount == "" {
		return
	}
	if m := v.Mounts().At(path); m != nil && (key == "" || hasHad(f.call, m, key)) {
		var created int64
		if k := v.Key(m.UUID, key); k != nil && v.Tombstone(m.UUID, key) == nil {
			created = k.Created
		}
		if movedSince(m, created) {
			f.lacksBefore(m.Enabled, "before %s, when it was moved or undeleted, the mount at %s may have had other paths, which its records keep; "+
				"ask without the mount, by kid, or for a later time", path)
		}
	}
	for _, m := range v.Mounts().All() {
		switch {
		case key != "" && !hasHad(f.call, m, key):
		case m.Path == path && m.Deleted != 0 && m.MovedFrom != "":
			f.lacksBefore(m.Enabled, "before %s, a mount that is now disabled at %s may have had other paths, which its records keep; "+
				"ask without the mount, or for a later time", path)
		case f.query.Mode == following && m.MovedFrom == path && m.Path != path:
			f.lacksBefore(m.Enabled, "at %s, the mount was moved to %s; follow it there", m.Path)
		}
	}
}

// checkHashes accounts for a destroyed issuer, whose hashes depended on an id that is gone.
func (f *fanout) checkHashes() {
	v := f.call.View
	if len(f.filter.Hashes) == 0 || f.filter.Mount != "" && f.filter.Mount+"/" != state.IssuerMount {
		return
	}
	for _, m := range v.Mounts().All() {
		if t := v.Tombstone(m.UUID, f.filter.Key); t != nil && len(t.KIDs) > 0 {
			f.lacksBefore(t.Destroyed, "an issuer with this name was destroyed at %s, and its hashes can no longer be computed; search by jti, or ask for a later time")
		}
	}
}

// resolveKID adds the key version that has the filter's kid. Batches of several versions, and those of
// earlier releases, record only the key's name and the version's number.
func (f *fanout) resolveKID() {
	c, filter := f.call, &f.filter
	if filter.KID == "" {
		return
	}
	var found []*stored.KeyVersion
	c.View.Keys(func(k *stored.Key) {
		if filter.Key != "" && filter.Key != k.Name {
			return
		}
		c.View.EachVersion(k, func(v *stored.KeyVersion) {
			if v.KID == filter.KID {
				found = append(found, v)
			}
		})
	})
	if len(found) != 1 {
		if f.query.after == "" {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%d key versions have this kid now", len(found)))
		}
		if len(found) > 1 || f.query.Mode != following {
			f.caveats = append(f.caveats, caveat{text: "the kid names no single key version, so batches that record no kid are missed; search by key and version"})
		}
		return
	}
	v := found[0]
	filter.KIDKey, filter.KIDVersion = v.Name, v.Number

	// Within a mount, a name and a number are never used again. Nodes of an earlier release refuse
	// KIDSince, so it is set only where the path alone would mislead.
	own := c.View.Mounts().Find(v.Mount)
	for _, m := range c.View.Mounts().All() {
		if m == own || !hasHad(c, m, v.Name) {
			continue
		}
		filter.KIDMount, filter.KIDMoved = own.Name(), movedSince(own, v.Created)
		if filter.KIDMoved || m.Path == own.Path || m.MovedFrom != "" {
			filter.KIDSince = timeOf(cmp.Or(own.Enabled, c.View.Key(v.Mount, v.Name).Created))
		}
	}
}

// caveatsOfPage returns the caveats of a page whose parts have advanced. more is set if another follows.
func (f *fanout) caveatsOfPage(more bool) (texts []string) {
	for _, c := range f.caveats {
		reaches := func(p *part) bool {
			return p.answer != nil && slices.ContainsFunc(p.answer.Hits, func(h search.Hit) bool { return h.Time.Before(c.until) })
		}
		// The newest records are complete until the search gets back to that time.
		if c.until.IsZero() || f.query.Mode != newestFirst || !more || slices.ContainsFunc(f.parts, reaches) {
			texts = append(texts, c.text)
		}
	}
	var doubts []string
	for _, p := range f.parts {
		if p.answer == nil {
			continue
		}
		doubts = append(doubts, p.answer.Progress.Doubts...)
		if p.answer.Rules < matchRules && differsWithoutRules(&f.filter, p.answer) {
			texts = append(texts, fmt.Sprintf("node %s runs an earlier release, whose filters by kind, outcome and key version "+
				"miss or miscount some records; finish the upgrade", p.id))
		}
	}
	slices.Sort(doubts)
	for _, doubt := range slices.Compact(doubts) {
		texts = append(texts, f.explain(doubt))
	}
	return texts
}

func (f *fanout) explain(doubt string) string {
	switch doubt {
	case search.DoubtMoved:
		return fmt.Sprintf("batches from before %s, when the key's mount was moved or undeleted, record no kid and may be those of another key "+
			"with its name; search by key and version", roundedUp(f.filter.KIDSince.UnixNano()))
	case search.DoubtRewrap:
		return "rewraps may have decrypted with this version, but record only the one that encrypted; " +
			"search by key and the operation transit/rewrap, or exclude that operation"
	}
	return "a node of a later release left out records that may match; ask that node"
}

// differsWithoutRules reports whether a node from before matchRules 1 may have given another answer
// than this release would. For such a node certificate requests and revocations are no uses, rewraps
// raise no doubt, and a batch is ok even if all its items failed.
func differsWithoutRules(f *search.Filter, a *answer) bool {
	asks := func(operation string) bool {
		prefix, open := strings.CutSuffix(f.Operation, "*")
		return f.Operation == "" || f.Operation == operation || open && strings.HasPrefix(operation, prefix)
	}
	byKind := func(f search.Filter) bool { return f.Kind == search.KindUse || f.Kind == search.KindChange }
	batches := asks("transit/") || strings.HasPrefix(f.Operation, "transit/") || asks("jwt/") || strings.HasPrefix(f.Operation, "jwt/")
	return (byKind(*f) || slices.ContainsFunc(f.Exclude, byKind)) && (asks("transit/keys/csr") || asks("jwt/revocation")) ||
		(f.KID != "" || f.KeyVersion != 0) && asks("transit/rewrap") ||
		f.Outcome == audit.OutcomeOK && batches && (len(a.Hits) > 0 || a.Counts.Total.Requests > 0)
}
