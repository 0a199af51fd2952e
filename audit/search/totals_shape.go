package search

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/mountpath"
)

// Totals reduce a record to a shape and a subject. The shape has the values that many records share, such
// as the operation and the outcome. The subject has the key and the caller. A count turns both back into a
// record, and applies the same filters and columns to it as to a record from the log.

// detail says which parts of the subject a table keeps.
type detail int

const (
	withKey detail = 1 << iota
	withCaller
	details // the number of combinations
)

// callerFields are the entries of Record.Fields that are kept along with the caller. It is read-only.
var callerFields = [...]string{"role", "new_policies", "approval.requester", "approval.approvers", "caller_role"}

// detailOf returns the least detail that can answer q. It reports false if only the records can.
// A count by node always reads the records, because operators use it to check that all of them are readable.
func detailOf(q *CountQuery) (d detail, ok bool) {
	for _, name := range q.By {
		switch name {
		case "outcome", "code", "operation", "mount", "type", "fields.encrypted_key":
		case "key", "issuer", "profile":
			d |= withKey
		case "who", "caller", "role", "application", "display_name":
			d |= withCaller
		default:
			if field, ok := strings.CutPrefix(name, "fields."); !ok || !slices.Contains(callerFields[:], field) {
				return 0, false
			}
			d |= withCaller
		}
	}
	for i, f := range append([]Filter{q.Filter}, q.Filter.Exclude...) {
		// The supported fields are listed, so that a new one is never ignored.
		supported := Filter{
			Kind: f.Kind, Outcome: f.Outcome, Operation: f.Operation, Mount: f.Mount, SkipReads: f.SkipReads,
			Key: f.Key, Application: f.Application, Exclude: f.Exclude, FromSeq: f.FromSeq, ToSeq: f.ToSeq,
			Role: f.Role,
		}
		if i == 0 {
			supported.From, supported.To = f.From, f.To
		}
		if !reflect.DeepEqual(f, supported) {
			return 0, false
		}
		if f.Key != "" {
			d |= withKey
		}
		if f.Application != "" || f.Role != "" {
			d |= withCaller
		}
	}
	return d, true
}

// appendShape encodes the shape of a record and its events. r is the record as it is matched. It has the
// request ID of an alarm's sample, so the record's own is passed separately.
func appendShape(b []byte, r *audit.Record, requestID string, events []event, d detail) []byte {
	var movedTo string
	if r.Fields["mount"] != "" {
		movedTo = r.Fields["to"]
	}
	b = appendTexts(b, r.Type, r.Operation, r.Method, shapePath(r), r.Outcome, r.Code,
		presence(requestID), presence(r.Proposal), r.Mount(), movedTo, r.Fields["dry_run"], r.Fields["encrypted_key"])
	if d&withCaller != 0 {
		for _, name := range callerFields {
			b = appendTexts(b, r.Fields[name])
		}
	}
	for _, e := range events {
		b = appendTexts(b, e.outcome, e.code)
	}
	return b
}

// parseShape is the inverse of appendShape.
func parseShape(in decoder, d detail) (r *audit.Record, events []event) {
	r = &audit.Record{
		Type: in.text(), Operation: in.text(), Method: in.text(), Path: in.text(), Outcome: in.text(),
		Code: in.text(), RequestID: in.text(), Proposal: in.text(),
		Fields: map[string]string{"mount": in.text(), "to": in.text(), "dry_run": in.text(), "encrypted_key": in.text()},
	}
	if d&withCaller != 0 {
		for _, name := range callerFields {
			r.Fields[name] = in.text()
		}
	}
	for in != "" {
		events = append(events, event{outcome: in.text(), code: in.text()})
	}
	return r, events
}

// shapePath returns as much of a record's path as filters need once they have its mount and key.
func shapePath(r *audit.Record) string {
	if r.Operation == "" || strings.HasPrefix(r.Path, mountpath.Token+"/") {
		return r.Path
	}
	first, _, _ := strings.Cut(r.Path, "/")
	return first
}

// presence stands in for a value of which counts only need to know whether it is set.
func presence(value string) string {
	if value == "" {
		return ""
	}
	return "x"
}

func appendSubject(b []byte, r *audit.Record, d detail) []byte {
	if d&withKey != 0 {
		b = appendTexts(b, r.KeyName(), r.Issuer, r.Profile)
	}
	if d&withCaller != 0 {
		var accessor string // every login has a new one, so it is kept only for a caller without a name
		if r.Application == "" && r.DisplayName == "" {
			accessor = r.Accessor
		}
		b = appendTexts(b, r.Application, r.DisplayName, accessor)
	}
	return b
}

// setSubject is the inverse of appendSubject.
func setSubject(r *audit.Record, in decoder, d detail) {
	if d&withKey != 0 {
		r.Key, r.Issuer, r.Profile = in.text(), in.text(), in.text()
	}
	if d&withCaller != 0 {
		r.Application, r.DisplayName, r.Accessor = in.text(), in.text(), in.text()
	}
}

// foldEvents sorts events, and adds up those with the same outcome and code.
func foldEvents(events []event) []event {
	compare := func(a, b event) int { return cmp.Or(cmp.Compare(a.outcome, b.outcome), cmp.Compare(a.code, b.code)) }
	slices.SortFunc(events, compare)
	folded := events[:0]
	for _, e := range events {
		if last := len(folded) - 1; last >= 0 && compare(folded[last], e) == 0 {
			folded[last].items += e.items
		} else {
			folded = append(folded, e)
		}
	}
	return folded
}
