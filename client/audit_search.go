package client

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// AuditFilter selects audit records. A record must meet every field that is set.
type AuditFilter struct {
	Who         string // accessor, display name or application
	Accessor    string
	Application string
	Address     string // IP address or CIDR block
	RequestID   string
	Type        string
	Operation   string // a final * matches any ending
	Key         string // name of a key or an issuer
	Mount       string // path of a transit engine, or of an AppRole method with auth/
	KeyVersion  uint32
	KID         string
	JTI         string
	Outcome     string
	Code        string
	Hashes      []string  // any one of these results of [Sys.AuditHash]
	From, To    time.Time // To is exclusive

	// The caller of the recorded request chose these IDs. A server before 0.7.0 rejects a search by them.
	TraceID       string // the trace ID in the traceparent header, or that header's whole value
	CorrelationID string // the X-Correlation-Id header

	// A server before 0.7.0 rejects these two.
	Role        string // the caller's role, as MOUNT/NAME, or as NAME on any mount
	Descendants bool   // also match Accessor's console sessions, the tokens that it created, and theirs in turn

	Kind      string   // "use", "change", "login", "read" or "node"
	Texts     []string // each is a part of some value, in any case
	Exclude   []string // each is NAME:VALUE, such as "who:ci", with the API's name of a filter
	SkipReads bool     // leave out successful reads other than backups, and renewals of console sessions

	FromSeq, ToSeq uint64 // inclusive; they need exactly one entry in Nodes

	Nodes       []string // ask only these nodes
	SkipRemoved bool     // do not report removed members as missing
}

// AuditPage selects one page of a search.
type AuditPage struct {
	After       string // Next of the previous page, which must have had the same filter and order
	Limit       int    // 1 to 1,000; 0 means 100
	OldestFirst bool
}

func (f *AuditFilter) query(more map[string]string) url.Values {
	all := map[string]string{
		"who": f.Who, "accessor": f.Accessor, "application": f.Application, "address": f.Address, "request_id": f.RequestID,
		"type": f.Type, "operation": f.Operation, "key": f.Key, "kid": f.KID, "jti": f.JTI, "outcome": f.Outcome, "code": f.Code,
		"mount": f.Mount, "hash": strings.Join(f.Hashes, ","), "node": strings.Join(f.Nodes, ","),
		"key_version": textUnlessZero(f.KeyVersion), "skip_removed": textUnlessZero(f.SkipRemoved),
		"trace_id": f.TraceID, "correlation_id": f.CorrelationID,
		"role": f.Role, "descendants": textUnlessZero(f.Descendants),
		"kind": f.Kind, "skip_reads": textUnlessZero(f.SkipReads), "from_seq": textUnlessZero(f.FromSeq), "to_seq": textUnlessZero(f.ToSeq),
	}
	for name, t := range map[string]time.Time{"from": f.From, "to": f.To} {
		if !t.IsZero() {
			all[name] = t.UTC().Format(time.RFC3339Nano)
		}
	}
	maps.Copy(all, more)
	q := url.Values{"text": f.Texts, "exclude": f.Exclude} // an empty list is not encoded
	for name, value := range all {
		if value != "" {
			q.Set(name, value)
		}
	}
	return q
}

func textUnlessZero[T comparable](value T) string {
	var zero T
	if value == zero {
		return ""
	}
	return fmt.Sprint(value)
}

// SearchAudit returns one page of the matching records of all nodes, merged by time. Continue while
// Next is set, even after an empty page. A missing node is not an error: check Incomplete. It
// requires read and sudo on sys/audit/search.
func (s Sys) SearchAudit(ctx context.Context, f AuditFilter, page AuditPage) (wire.AuditRecords, error) {
	q := f.query(map[string]string{"after": page.After, "limit": textUnlessZero(page.Limit)})
	if page.OldestFirst {
		q.Set("order", "oldest")
	}
	return fetch[wire.AuditRecords](ctx, s.c, call{method: http.MethodGet, path: "sys/audit/search", query: q})
}

// FollowAudit returns the records behind tail, which is the Tail of the previous response. If there
// are none, it waits for up to 30 seconds, or less if the timeout demands it. With an empty tail it
// starts now and does not wait.
// Every call is recorded on every node, so pause between calls unless Next is set.
func (s Sys) FollowAudit(ctx context.Context, f AuditFilter, tail string) (wire.AuditRecords, error) {
	left := s.c.timeout
	if deadline, ok := ctx.Deadline(); ok {
		left = min(left, time.Until(deadline))
	}
	wait := min(max(left/10, 0), 30*time.Second) // an attempt may get only a third, and the last round takes time too
	if tail == "" {
		wait = 0 // a retry would start later, and skip the records in between
	}
	q := f.query(map[string]string{"follow": "true", "after": tail, "limit": "1000", "wait": wait.Round(time.Second).String()})
	return fetch[wire.AuditRecords](ctx, s.c, call{method: http.MethodGet, path: "sys/audit/search", query: q})
}

// CountAudit counts the matching requests of all nodes, grouped by the given fields and, unless
// every is 0, by time. It makes as many calls as the count needs. A missing node is not an error:
// check Incomplete. It requires read and sudo on sys/audit/count.
func (s Sys) CountAudit(ctx context.Context, f AuditFilter, by []string, every time.Duration) (wire.AuditCounts, error) {
	return s.CountAuditWithProgress(ctx, f, by, every, func(wire.AuditProgress) {})
}

// CountAuditWithProgress is like [Sys.CountAudit], and calls progress after each page but the last.
func (s Sys) CountAuditWithProgress(
	ctx context.Context, f AuditFilter, by []string, every time.Duration, progress func(wire.AuditProgress),
) (wire.AuditCounts, error) {
	var sum, rest wire.AuditCounts // rest has everything but the groups
	var pending []wire.AuditGroup
	for {
		page, err := s.CountAuditPage(ctx, f, by, every, rest.Next)
		if err != nil {
			return wire.AuditCounts{}, err
		}
		pending, page.Groups = append(pending, page.Groups...), nil
		if rest.Add(page); rest.Next == "" {
			rest.Groups = pending
			sum.Add(rest)
			return sum, nil
		}
		progress(page.Progress)
		if len(pending) >= len(sum.Groups) { // Add takes time for every group that sum has
			sum.Add(wire.AuditCounts{Groups: pending})
			pending = nil
		}
	}
}

// CountAuditPage returns one page of a count, for a caller that adds up more groups than the 100,000
// of [Sys.CountAudit]. after is the Next of the previous page, or "".
func (s Sys) CountAuditPage(ctx context.Context, f AuditFilter, by []string, every time.Duration, after string) (wire.AuditCounts, error) {
	q := f.query(map[string]string{"by": strings.Join(by, ","), "every": textUnlessZero(every), "after": after})
	return fetch[wire.AuditCounts](ctx, s.c, call{method: http.MethodGet, path: "sys/audit/count", query: q})
}

// AuditHash returns the keyed hashes that stand for a value in audit records. It requires update
// and sudo on sys/audit-hash, and is rate-limited.
func (s Sys) AuditHash(ctx context.Context, req wire.AuditHashRequest) ([]string, error) {
	out, err := s.AuditHashes(ctx, req)
	return out.Hashes, err
}

// AuditHashes is like [Sys.AuditHash], but also reports whether the hashes miss records.
func (s Sys) AuditHashes(ctx context.Context, req wire.AuditHashRequest) (wire.AuditHashes, error) {
	return fetch[wire.AuditHashes](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-hash", body: req})
}

// AuditInventory lists all keys, late rotations and root tokens. It requires read and sudo on
// sys/audit/inventory.
func (s Sys) AuditInventory(ctx context.Context) (wire.AuditInventory, error) {
	return fetch[wire.AuditInventory](ctx, s.c, call{method: http.MethodGet, path: "sys/audit/inventory"})
}
