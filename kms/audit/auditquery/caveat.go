package auditquery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// caveat is a reason for which an answer may lack records although every log was read.
type caveat struct {
	until time.Time // only earlier records may be lacking
	text  string
}

// roundedUp formats a time in Unix nanoseconds, so that a question from then on begins after it.
func roundedUp(nanos int64) string {
	return timeOf(nanos).Truncate(time.Second).Add(time.Second).Format(time.RFC3339)
}

// lacksBefore adds a caveat about the records before a time in Unix nanoseconds, if the question
// reaches back to them. The first verb of format gets that time.
func (f *fanout) lacksBefore(nanos int64, format string, args ...any) {
	f.add(caveat{until: timeOf(nanos), text: fmt.Sprintf(format, append([]any{roundedUp(nanos)}, args...)...)})
}

func (f *fanout) add(c caveat) { f.caveats = append(f.caveats, c) }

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
			f.lacksBefore(m.Enabled, "before %s, when it was moved or undeleted, the mount at %s may have had other paths, and this search misses the records under those paths; "+
				"search without the mount, by kid, or from a later time", path)
		}
	}
	for _, m := range v.Mounts().All() {
		switch {
		case key != "" && !hasHad(f.call, m, key):
		case m.Path == path && m.Deleted != 0 && m.MovedFrom != "":
			f.lacksBefore(m.Enabled, "before %s, a mount that is now disabled at %s may have had other paths, and this search misses the records under those paths; "+
				"search without the mount, or from a later time", path)
		case f.query.Mode == following && m.MovedFrom == path && m.Path != path:
			f.lacksBefore(m.Enabled, "at %s, the mount was moved to %s; follow it there", m.Path)
		}
	}
}

// checkHashes accounts for a destroyed issuer, whose hashes depended on an id that is gone.
func (f *fanout) checkHashes() {
	v := f.call.View
	if len(f.filter.Hashes) == 0 || f.filter.Mount != "" && f.filter.Mount+"/" != mounts.IssuerMount {
		return
	}
	for _, m := range v.Mounts().All() {
		if t := v.Tombstone(m.UUID, f.filter.Key); t != nil && len(t.KIDs) > 0 {
			f.lacksBefore(t.Destroyed, "an issuer with this name was destroyed at %s, and its hashes can no longer be computed; search by jti, or from a later time")
		}
	}
}

// resolveKIDs resolves the kids of the filter and of its exclusions.
func (f *fanout) resolveKIDs() {
	if n := resolveKID(f.call, &f.filter); f.filter.KID != "" && n != 1 && f.query.after == "" {
		f.call.Warnf("%d key versions have this kid now", n)
	}
	f.filter.Exclude = slices.Clone(f.filter.Exclude) // the query's are part of the cursor's fingerprint
	for i := range f.filter.Exclude {
		resolveKID(f.call, &f.filter.Exclude[i])
	}
}

// resolveKID adds the key version that has the filter's kid, and returns how many have it. Batches of
// several versions, and those of earlier releases, record only the key's name and the version's number.
func resolveKID(c *node.Call, filter *search.Filter) int {
	if filter.KID == "" {
		return 0
	}
	var found []*keystate.KeyVersion
	c.View.Keys(func(k *keystate.Key) {
		if filter.Key != "" && filter.Key != k.Name {
			return
		}
		c.View.EachVersion(k, func(v *keystate.KeyVersion) {
			if v.KID == filter.KID || v.PartnerKID == filter.KID {
				found = append(found, v)
			}
		})
	})
	if len(found) != 1 {
		return len(found)
	}
	v := found[0]
	resolved := *filter
	resolved.KIDKey, resolved.KIDVersion = v.Name, v.Number

	// Within a mount, a name and a number are never used again. Nodes of an earlier release refuse
	// KIDSince, so it is set only where the path alone would mislead.
	own := c.View.Mounts().Find(v.Mount)
	for _, m := range c.View.Mounts().All() {
		if m == own || !hasHad(c, m, v.Name) {
			continue
		}
		if own.Deleted != 0 && m.Enabled >= own.Deleted && (m.Path == own.Path || m.MovedFrom != "") {
			return 1 // m may have taken over the path, so only the kid itself is certain
		}
		resolved.KIDMount, resolved.KIDMoved = own.Name(), movedSince(own, v.Created)
		if resolved.KIDMoved || m.Path == own.Path || m.MovedFrom != "" {
			resolved.KIDSince = timeOf(cmp.Or(own.Enabled, c.View.Key(v.Mount, v.Name).Created))
		}
	}
	*filter = resolved
	return 1
}

// mayHaveKID returns the search.Filter.MayHaveKID for a kid that resolveKID left alone. It rules a
// version out if every mount that has had one of that name and number still has it, with another kid.
func mayHaveKID(st *state.State, kid string) func(string, uint32) bool {
	type id struct {
		key     string
		version uint32
	}
	answers := map[id]bool{}
	decide := func(key string, version uint32) bool {
		seen := false
		for _, m := range st.Mounts().All() {
			v, k, t := st.Version(m.UUID, key, version), st.Key(m.UUID, key), st.Tombstone(m.UUID, key)
			if v != nil && v.KID != kid && v.PartnerKID != kid && v.KID != "" {
				seen = true
			} else if k != nil && version <= k.Latest || t != nil && version <= t.Last {
				return true
			}
		}
		return !seen
	}
	return func(key string, version uint32) bool {
		may, known := answers[id{key, version}]
		if !known {
			may = decide(key, version)
			answers[id{strings.Clone(key), version}] = may
		}
		return may
	}
}

// caveatsOfPage returns the caveats of a page whose parts have advanced. more is set if another follows.
func (f *fanout) caveatsOfPage(more bool) (texts []string) {
	texts = slices.Clone(f.lacks)
	for _, c := range f.caveats {
		keeps := func(p *part) bool { return p.Oldest.Before(c.until) }
		switch {
		case !f.asked().from.Before(c.until):
		case f.query.Mode != following && !slices.ContainsFunc(f.parts, keeps): // no log has records of that time any more
		case !f.reaches(c.until, more):
		default:
			texts = append(texts, c.text)
		}
	}
	for _, p := range f.parts {
		if p.answer == nil {
			continue
		}
		texts = p.addForgeries(texts)
		f.doubts = append(f.doubts, p.answer.Progress.Doubts...)
		if p.answer.Rules < 3 && f.filter.HasHiddenURL() {
			texts = append(texts, fmt.Sprintf("node %s runs an earlier release, which may miss records when you search "+
				"for a URL with a user name, password, or query; finish the upgrade", p.id))
		}
		if p.answer.Rules < 1 && f.differsWithoutRules(p.answer) {
			texts = append(texts, fmt.Sprintf("node %s runs an earlier release, whose filters by caller, kind, outcome and key version "+
				"miss or miscount some records; finish the upgrade", p.id))
		}
	}
	slices.Sort(f.doubts)
	f.doubts = slices.Compact(f.doubts)
	for _, doubt := range f.doubts {
		texts = append(texts, f.explain(doubt))
	}
	return texts
}

func (f *fanout) explain(doubt string) string {
	switch doubt {
	case search.DoubtMoved:
		return fmt.Sprintf("batches from before %s, when the key's mount was moved or undeleted, record no kid and may be those of another key "+
			"with its name; search by key and version", roundedUp(f.filter.KIDSince.UnixNano()))
	case search.DoubtKID:
		return "some requests, such as batches, record no kid and may have used the key version with this kid; search by key and version"
	case search.DoubtURL:
		return "some records, such as those of release 0.8.0 or a sealed node, may have this URL but don't show its " +
			"user name, password, or query; to list them, search with [redacted] in place of those parts"
	case search.DoubtRewrap:
		return "rewraps may have decrypted with this version, but do not record it; " +
			"search by key and the operation transit/rewrap, or exclude that operation"
	}
	return "a node that runs a later release left out records that may match; send the search to that node to see why"
}

// differsWithoutRules reports whether a node from before matchRules 1 may have given another answer
// than this release would. For such a node certificate requests and revocations are no uses, nothing
// raises a doubt, a batch is ok even if all its items failed, an empty list is refused, and a token has
// only its display name.
func (f *fanout) differsWithoutRules(a *answer) bool {
	filter, asks := &f.filter, f.asks
	byKind := func(f search.Filter) bool { return f.Kind == search.KindUse || f.Kind == search.KindChange }
	isBatch := func(h search.Hit) bool { return strings.Contains(h.Line, `"items":`) }
	usesKeys := asks("transit/") || strings.HasPrefix(filter.Operation, "transit/") || asks("jwt/") || strings.HasPrefix(filter.Operation, "jwt/")
	isEmptyList := func(h search.Hit) bool {
		return strings.Contains(h.Line, `"code":"not_found"`) && strings.Contains(h.Line, `"method":"LIST"`)
	}
	return filter.Outcome == audit.OutcomeRefused && slices.ContainsFunc(a.Hits, isEmptyList) ||
		filter.Who != "" && a.isEmpty() && mayBeGivenName(f.call, filter.Who) ||
		(byKind(*filter) || slices.ContainsFunc(filter.Exclude, byKind)) && (asks("transit/keys/csr") || asks("jwt/revocation")) ||
		filter.KID != "" && filter.KIDKey == "" && usesKeys ||
		asks("transit/rewrap") && f.mayBeRewrapped() ||
		filter.Outcome == audit.OutcomeOK && usesKeys && (slices.ContainsFunc(a.Hits, isBatch) || a.Counts.Total.Requests > 0)
}

// warnOfRules1 names the nodes that have classified some records as their own release does. It is a warning and not a
// caveat, because that release calls the same result complete, and an upgrade must not change a search's exit code.
func (f *fanout) warnOfRules1() {
	for _, p := range f.parts {
		if p.answer != nil && p.answer.Rules < 2 && f.differsUnderRules1(p.answer) {
			f.call.Warnf("node %s runs an earlier release, which counts a read of a missing object as refused, "+
				"and a list of grants or a renew-self as a change; finish the upgrade", p.id)
		}
	}
}

// differsUnderRules1 is like differsWithoutRules, for a node from before matchRules 2. For such a node, a
// permitted read of a missing object is refused, and listing grants and renewing one's own token are changes.
func (f *fanout) differsUnderRules1(a *answer) bool {
	filters := append([]search.Filter{f.filter}, f.filter.Exclude...)
	byKind := func(kind string) bool {
		return slices.ContainsFunc(filters, func(x search.Filter) bool { return x.Kind == kind || x.Kind == search.KindChange })
	}
	foundNothing := func(h search.Hit) bool {
		var r struct{ Operation, Code, Accessor string }
		err := json.Unmarshal([]byte(h.Line), &r, json.MatchCaseInsensitiveNames(true))
		return err == nil && operation.FoundNothing(r.Operation, r.Code, r.Accessor)
	}
	return f.filter.Outcome == audit.OutcomeRefused && slices.ContainsFunc(a.Hits, foundNothing) ||
		f.filter.Outcome == audit.OutcomeOK && slices.Contains(operation.MissingCodes(), f.filter.Code) ||
		byKind(search.KindRead) && f.asks("jwt/grants") || byKind(search.KindLogin) && f.asks("auth/token/renew")
}

// asks reports whether the filter selects the operation with the given name.
func (f *fanout) asks(name string) bool {
	prefix, open := strings.CutSuffix(f.filter.Operation, "*")
	return f.filter.Operation == "" || f.filter.Operation == name || open && strings.HasPrefix(name, prefix)
}

// mayBeRewrapped reports whether the filter selects a key version whose ciphertexts a later one can take over.
func (f *fanout) mayBeRewrapped() bool {
	name, version := cmp.Or(f.filter.KIDKey, f.filter.Key), cmp.Or(f.filter.KIDVersion, f.filter.KeyVersion)
	if name == "" || version == 0 {
		return version != 0
	}
	v := f.call.View
	for _, m := range v.Mounts().All() {
		if k := v.Key(m.UUID, name); k != nil && k.Type.Encrypts() && version < k.Latest || v.Tombstone(m.UUID, name) != nil {
			return true
		}
	}
	return false
}
