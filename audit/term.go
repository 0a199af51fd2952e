package audit

import (
	"bytes"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// Term is an indexed value: a record's type, request ID, Trace, OperationName, accessor, display name,
// application, Address, KeyName, issuer, kid, Encryption key or kid, outcome or summary name, or a
// jti, code, hash or claim value of a record or of its items. An alarm has those of WithSample.
type Term struct {
	Value string
	Field string // JSON name, if only one field can have the value; it speeds up the search

	// Respelled is set if a line may spell the value differently, so that only the index can help.
	Respelled bool
	// Skip is the length of a prefix of Value that a line may spell differently.
	Skip int
}

// appendTerms appends the hashes of a record's terms. Any change to them needs a new indexMagic,
// or existing indexes would hide records.
func appendTerms(hashes []uint64, r *Record) []uint64 {
	add := func(claims []Claim, values ...string) {
		for _, v := range values {
			if v != "" {
				hashes = append(hashes, hashValue(v))
			}
		}
		for _, c := range claims {
			hashes = append(hashes, hashValue(c.Value))
		}
	}
	r = r.WithSample()
	add(r.Claims, r.Type, r.RequestID, r.OperationName(), r.Accessor, r.DisplayName, r.Application, r.KeyName(), r.Issuer,
		r.KID, r.Outcome, r.JTI, r.Code, r.Input, r.Output)
	key, kid, _ := r.Encryption()
	add(nil, key, kid, r.Fields[FieldTraceID], r.Fields[FieldCorrelationID])
	if r.Remote != "" {
		add(nil, r.Address().String())
	}
	for i := range r.Hashes {
		it := &r.Hashes[i]
		add(it.Claims, it.JTI, it.Code, it.Input, it.Output)
		if it.Code != "" {
			add(nil, OutcomeRefused)
		}
	}
	if r.Type == TypeSummary {
		for name := range r.Fields {
			add(nil, name)
		}
	}
	return hashes
}

// needle is a Term prepared for searching.
type needle struct {
	hash   uint64
	text   []byte // as in a line; empty if unknown
	anchor int    // index of the byte of text that is rarest in the log
}

// needles has lists of alternatives. Each list must have a match.
type needles [][]needle

func newNeedles(terms [][]Term) needles {
	all := make(needles, len(terms))
	for i, list := range terms {
		for _, t := range list {
			n := needle{hash: hashValue(t.Value)}
			switch quoted := jsonl.AppendQuoted(nil, t.Value[t.Skip:]); {
			case t.Respelled:
			case t.Field != "":
				n.text = append([]byte(t.Field+`":`), quoted...)
			default:
				n.text = quoted[1 : len(quoted)-1]
			}
			all[i] = append(all[i], n)
		}
	}
	return all
}

// met reports whether each list has a needle for which found is true.
func (all needles) met(found func(*needle) bool) bool {
lists:
	for _, list := range all {
		for i := range list {
			if found(&list[i]) {
				continue lists
			}
		}
		return false
	}
	return true
}

// tune chooses the anchors from a sample. bytes.Index always looks for the first byte, which is
// slow for a hexadecimal ID among hexadecimal hashes.
func (all needles) tune(sample []byte) {
	var seen [256]int
	for _, c := range sample[:min(len(sample), 4096)] {
		seen[c]++
	}
	for _, list := range all {
		for i := range list {
			n := &list[i]
			for at, c := range n.text {
				if seen[c] < seen[n.text[n.anchor]] {
					n.anchor = at
				}
			}
		}
	}
}

// in reports whether lines may have the terms.
func (all needles) in(lines []byte) bool {
	return all.met(func(n *needle) bool {
		for rest := lines; len(n.text) > 0 && len(rest) >= len(n.text); {
			at := bytes.IndexByte(rest[n.anchor:], n.text[n.anchor])
			if at < 0 {
				break
			}
			if rest[at] == n.text[0] && bytes.HasPrefix(rest[at:], n.text) {
				return true
			}
			rest = rest[at+1:]
		}
		return len(n.text) == 0
	})
}
