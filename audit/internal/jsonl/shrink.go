package jsonl

import (
	"strings"
	"unicode/utf8"
)

// shrink returns a shortened copy of a record and reports whether anything was removed. With a
// limit of n, strings are cut to n bytes and lists to n/32 entries.
//
// The caller lowers the limit until the record fits, so the longest fields shrink first. Every
// record fits at a limit of 32: about twenty 32-byte strings stay far below MaxRecord, even if
// escaping makes them six times longer.
func shrink(r *Record, limit int) (*Record, bool) {
	c := cutter{limit: limit, list: limit / 32}
	out := *r
	for _, s := range []*string{
		&out.Type, &out.RequestID, &out.Operation, &out.Method, &out.Path,
		&out.Accessor, &out.DisplayName, &out.Application, &out.Remote,
		&out.Key, &out.KID, &out.Alg, &out.Issuer, &out.Profile, &out.JTI, &out.Outcome, &out.Code, &out.Detail,
		&out.Input, &out.Output, &out.Proposal,
	} {
		*s = c.text(*s)
	}
	out.Policies = nil
	for _, p := range r.Policies[:c.entries(len(r.Policies))] {
		out.Policies = append(out.Policies, c.text(p))
	}
	out.Claims = c.claims(r.Claims)
	out.Hashes = nil
	for _, h := range r.Hashes[:c.entries(len(r.Hashes))] {
		h.Input, h.Output, h.Code = c.text(h.Input), c.text(h.Output), c.text(h.Code)
		h.JTI, h.Claims = c.text(h.JTI), c.claims(h.Claims)
		out.Hashes = append(out.Hashes, h)
	}
	out.Fields = c.fields(r.Fields)
	if r.Trace != nil {
		out.Trace = &Trace{ID: c.text(r.Trace.ID), CorrelationID: c.text(r.Trace.CorrelationID)}
	}
	return &out, c.cut
}

// cutter truncates strings and lists, and remembers whether it removed anything.
type cutter struct {
	limit, list int
	cut         bool
}

// text truncates s to the limit at a character boundary.
func (c *cutter) text(s string) string {
	if len(s) <= c.limit {
		return s
	}
	c.cut = true
	n := c.limit
	for back := 0; back < utf8.UTFMax-1 && n > 0 && !utf8.RuneStart(s[n]); back++ {
		n--
	}
	return s[:n]
}

// entries returns how many of n entries to keep.
func (c *cutter) entries(n int) int {
	if n > c.list {
		c.cut = true
		return c.list
	}
	return n
}

// fields returns a copy of m with its keys and values truncated and invalid UTF-8 in keys replaced.
// If that makes two keys equal, only one is kept. If m has too many entries, an arbitrary subset is
// kept.
func (c *cutter) fields(m map[string]string) map[string]string {
	room := c.entries(len(m))
	out := make(map[string]string, room)
	for k, v := range m {
		if len(out) == room {
			break
		}
		out[c.text(strings.ToValidUTF8(k, "\uFFFD"))] = c.text(v)
	}
	c.cut = c.cut || len(out) < len(m)
	return out
}
