package audit

import (
	"bytes"
	"slices"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// needles are the Terms of a Scan, prepared for searching. Each element must have a match.
type needles []alternatives

// alternatives is a list of terms of which one must be present.
type alternatives struct {
	hashes []uint64 // for Bloom filters
	facets facet    // those that a Bloom filter needs to rule out all of the terms
	texts  []needle // for lines; nil if a line may have one of the terms without its text
}

// needle is a text to look for in lines.
type needle struct {
	text   []byte
	anchor int // index of the byte of text that is rarest in the log

	// If values isn't nil, text must be followed by one of them and a quotation mark. One pass over the lines then
	// looks for any number of a field's values.
	values map[string]bool
}

func newNeedles(terms [][]Term) needles {
	all := make(needles, len(terms))
	for i, list := range terms {
		for _, t := range list {
			all[i].hashes = append(all[i].hashes, t.facet.hash(t.Value))
			all[i].facets |= t.facet
		}
		all[i].texts = textsOf(list)
	}
	return all
}

// textsOf returns a needle for each field, and one for each term without a field.
func textsOf(terms []Term) []needle {
	texts := []needle{}
	byField := map[string][][]byte{} // field → its values as JSON strings
	for _, t := range terms {
		quoted := jsonl.AppendQuoted(nil, t.Value[t.Skip:])
		switch {
		case t.Respelled || t.Skip == len(t.Value):
			return nil
		case t.Field == "":
			texts = append(texts, needle{text: quoted[1 : len(quoted)-1]})
		default:
			byField[t.Field] = append(byField[t.Field], quoted)
		}
	}

	for field, values := range byField {
		texts = append(texts, fieldNeedle(field, values))
	}
	return texts
}

// fieldNeedle also matches the fields whose names end in field, which RoleTerm relies on.
func fieldNeedle(field string, quoted [][]byte) needle {
	if len(quoted) == 1 { // the value may have a rarer anchor than the name
		return needle{text: append([]byte(field+`":`), quoted[0]...)}
	}

	n := needle{text: []byte(field + `":"`), values: map[string]bool{}}
	for _, value := range quoted {
		n.values[string(beforeQuote(value[1:]))] = true
	}
	return n
}

// beforeQuote also stops at an escaped quotation mark, which at worst makes a scan parse a line for nothing.
func beforeQuote(text []byte) []byte {
	before, _, _ := bytes.Cut(text, []byte(`"`))
	return before
}

// tune chooses the anchors from a sample. bytes.Index always looks for the first byte, which is
// slow for a hexadecimal ID among hexadecimal hashes.
func (all needles) tune(sample []byte) {
	var seen [256]int
	for _, c := range sample[:min(len(sample), 4096)] {
		seen[c]++
	}

	for _, list := range all {
		for i := range list.texts {
			n := &list.texts[i]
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
	found := func(n needle) bool { return n.in(lines) }
	for _, list := range all {
		if list.texts != nil && !slices.ContainsFunc(list.texts, found) {
			return false
		}
	}
	return true
}

func (n *needle) in(lines []byte) bool {
	for len(lines) >= len(n.text) {
		at := bytes.IndexByte(lines[n.anchor:], n.text[n.anchor])
		if at < 0 {
			return false
		}

		hasText := lines[at] == n.text[0] && bytes.HasPrefix(lines[at:], n.text)
		if hasText && (n.values == nil || n.values[string(beforeQuote(lines[at+len(n.text):]))]) {
			return true
		}
		lines = lines[at+1:]
	}
	return false
}
