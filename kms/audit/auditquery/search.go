package auditquery

import (
	"context"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Operations in audit records.
const (
	operationSearch   = "sys/audit/search"
	operationCount    = "sys/audit/count"
	operationHistory  = "sys/audit/history"
	operationQuestion = "audit/question" // a node is about to read its log
)

// followInterval is the pause between the rounds of a request that waits for new records.
const followInterval = time.Second

// Search returns one page of matching records. docs/security/audit-search.md describes the query string. It
// requires read and sudo. Errors: errs.BadRequest, errs.RateLimited, errs.Busy.
func (s *Service) Search(ctx context.Context, c *node.Call, rawQuery string) (out wire.AuditRecords, err error) {
	err = s.run(ctx, c, operationSearch, rawQuery, func(f *fanout) {
		defer func() { f.warnOfRemovedNodes(out.AuditCoverage) }()
		if !f.resolveDescendants(ctx, &out.AuditCoverage) {
			return
		}
		for end := time.Now().Add(f.query.wait); ; {
			changed := f.round(ctx)
			out.Records = merge(f.parts, f.query.Mode, f.query.limit)
			out.AuditCoverage = f.advance()
			holes := slices.ContainsFunc(f.parts, func(p *part) bool {
				return p.answer != nil && len(p.answer.Progress.Holes) > 0
			})
			if len(out.Records) > 0 || changed || holes || !time.Now().Before(end) {
				break
			}
			clock.Sleep(ctx, followInterval)
			if ctx.Err() != nil || s.node.Replica.Closing.Load() {
				break
			}
		}
		out.Tail = f.cursor.tail(f.query.terms).String()
	})
	return out, err
}

// Count returns one page of totals. Capabilities and errors are as for Search.
func (s *Service) Count(ctx context.Context, c *node.Call, rawQuery string) (out wire.AuditCounts, err error) {
	err = s.run(ctx, c, operationCount, rawQuery, func(f *fanout) {
		defer func() { f.warnOfRemovedNodes(out.AuditCoverage) }()
		if !f.resolveDescendants(ctx, &out.AuditCoverage) {
			return
		}
		f.round(ctx)
		for _, p := range f.parts {
			if p.answer != nil {
				out.Add(p.answer.Counts)
			}
		}
		f.cursor.Lost = f.cursor.Lost || out.Incomplete
		out.AuditCoverage = f.advance()
	})
	return out, err
}

// run checks policy, parameters and limits, calls ask, and records the request.
func (s *Service) run(ctx context.Context, c *node.Call, operation, rawQuery string, ask func(*fanout)) error {
	return s.node.Read(c, node.Operation{Name: operation, Need: needed}, func(a *gate.Admission) error {
		q, err := parseFor(operation, rawQuery)
		if err != nil {
			return err
		}
		a.Note("mode", string(q.Mode))
		f, err := s.newFanout(c, q)
		if err != nil {
			return err
		}
		leave, err := s.enter(placeOf(c, q.Mode == following))
		if err != nil {
			return err
		}
		defer leave()
		if q.after == "" {
			warnOfUnknownKey(c, q.Filter.Mount, q.Filter.Key)
			for _, x := range q.Filter.Exclude {
				warnOfUnknownKey(c, x.Mount, x.Key)
			}
		}
		f.resolveKIDs()
		f.resolveRoles()
		f.checkMount()
		f.checkHashes()
		ask(f)
		if q.after == "" {
			f.explainFilters()
			f.warnOfRules1()
			f.warnOfMissingRoles(ctx)
		}
		return nil
	})
}

func parseFor(operation, rawQuery string) (*query, error) {
	if operation == operationHistory {
		return parseHistoryQuery(rawQuery)
	}
	return parseQuery(rawQuery, operation == operationCount)
}

// warnOfUnknownKey keeps a misspelled name from passing for an unused key. It is no error, because
// records outlive their keys and mounts. Either name may be "".
func warnOfUnknownKey(c *node.Call, mount, name string) {
	warn := c.Warnf
	switch m, with := c.View.Mounts().At(mount+"/"), mountsWith(c, name); {
	case mount != "" && m == nil && !mountpath.Reserved(mount):
		warn("nothing is mounted at %s now%s", quote(mount), otherMeaning(c, mount))
	case name == "":
	case mountpath.Reserved(mount):
		warn("%s isn't a transit engine, so it has no keys; leave out the mount filter", mount)
	case len(with) == 0 || mount != "" && !slices.Contains(with, mount):
		warn("no key or issuer is named %s now%s", quote(name), otherMeaning(c, name))
	case mount == "" && len(with) > 1:
		warn("%d mounts have a key named %s; name the mount to see only one", len(with), quote(name))
	}
	if m := c.View.Mounts().At(mount + "/"); m != nil && m.MovedFrom != "" && m.MovedFrom != m.Path {
		warn("the mount was moved; its earlier records are under %s", m.MovedFrom)
	}
	for _, m := range c.View.Mounts().All() {
		switch {
		case mount == "" || name != "" && !hasHad(c, m, name):
		case m.MovedFrom == mount+"/" && m.Path != m.MovedFrom:
			warn("a mount was moved away from %s; its later records are under %s", m.MovedFrom, m.Path)
		case m.Path == mount+"/" && m.Deleted != 0 && c.View.Mounts().At(m.Path) != nil && name != "":
			warn("records before %s may be those of a disabled mount's key of the same name", roundedUp(m.Deleted))
		}
	}
}

// mountsWith returns the paths of the mounts that have a key with the given name.
func mountsWith(c *node.Call, key string) (paths []string) {
	for _, m := range c.View.Mounts().All() {
		if c.View.Key(m.UUID, key) != nil {
			paths = append(paths, m.Name())
		}
	}
	return paths
}

// hasHad reports whether a mount has a key with the given name, or had one that is destroyed.
func hasHad(c *node.Call, m *mounts.Mount, key string) bool {
	return c.View.Key(m.UUID, key) != nil || c.View.Tombstone(m.UUID, key) != nil
}

// movedSince reports whether m was moved or undeleted at or after a time in Unix nanoseconds. The state
// keeps only the latest of these steps, so before m.Enabled the mount may have had any path.
func movedSince(m *mounts.Mount, nanos int64) bool { return m.MovedFrom != "" && m.Enabled >= nanos }
