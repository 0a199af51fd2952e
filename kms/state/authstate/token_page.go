package authstate

import (
	"encoding/binary"
	"slices"

	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// tokensPerPage is the number of tokens on every snapshot page except the last.
const tokensPerPage = 256

// Snapshots store tokens in pages that decode ten times as fast as msgpack. Numbers are varints
// (encoding/binary) and flags are one byte. Changing the layout requires a new snapshot format.
//
// The first occurrence of a string on a page is written as a zero, then the length, then the bytes.
// Later occurrences are written as the string's 1-based index on the page. Common strings are
// therefore stored once, on disk and in memory.

const (
	flagRenewable = 1 << iota
	flagProof     // from format 9: Token.Proof ends the token
	knownFlags    = flagRenewable | flagProof
)

// tokenPageWriter encodes a page of tokens. The zero value is an empty page.
type tokenPageWriter struct {
	buf    []byte
	texts  map[string]uint64 // maps each string already on the page to its 1-based index
	parent string            // the previous token's parent hash, kept to save an allocation if the next token has the same parent
}

func (w *tokenPageWriter) number(n int64) { w.buf = binary.AppendVarint(w.buf, n) }

func (w *tokenPageWriter) length(n int) { w.buf = binary.AppendUvarint(w.buf, uint64(n)) }

func (w *tokenPageWriter) bytes(b []byte) { w.length(len(b)); w.buf = append(w.buf, b...) }

func (w *tokenPageWriter) literal(s string) { w.length(len(s)); w.buf = append(w.buf, s...) } // unlike w.text, writes s in full even if it is already on the page

func (w *tokenPageWriter) list(l []string) { w.length(len(l)); w.each(l) }

func (w *tokenPageWriter) each(l []string) {
	for _, s := range l {
		w.text(s)
	}
}

func (w *tokenPageWriter) text(s string) {
	if at, known := w.texts[s]; known {
		w.buf = binary.AppendUvarint(w.buf, at)
		return
	}
	if w.texts == nil {
		w.texts = map[string]uint64{}
	}
	w.texts[s] = uint64(len(w.texts)) + 1
	w.buf = append(w.buf, 0)
	w.literal(s)
}

// Add appends t to the page.
func (w *tokenPageWriter) Add(t *Token) {
	w.bytes(t.Hash)
	w.literal(t.Accessor)
	if w.parent != string(t.Parent) {
		w.parent = string(t.Parent)
	}
	w.text(w.parent)
	w.list(t.Policies)
	w.length(len(t.Meta))
	names := make([]string, 0, len(t.Meta))
	for name := range t.Meta {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		w.text(name)
		w.text(t.Meta[name])
	}
	w.text(t.DisplayName)
	w.text(t.Path)
	for _, n := range []int64{t.Created, t.TTL, t.Renewed, t.Expire, t.Period, t.ExplicitMax, t.Uses} {
		w.number(n)
	}
	var flags byte
	if t.Renewable {
		flags |= flagRenewable
	}
	if len(t.Proof) != 0 {
		flags |= flagProof
	}
	w.buf = append(w.buf, flags)
	w.text(t.Role)
	w.list(t.BoundCIDRs)
	w.text(t.Application)
	if len(t.Proof) != 0 {
		w.text(string(t.Proof))
	}
}

// Bytes returns the encoded page. It is valid until Reset.
func (w *tokenPageWriter) Bytes() []byte { return w.buf }

// Reset starts a new page.
func (w *tokenPageWriter) Reset() {
	w.buf = w.buf[:0]
	clear(w.texts)
}

// pageReader decodes a token page. At the first error it sets the field named bad and stops.
type pageReader struct {
	buf    []byte
	texts  []string
	bad    bool
	format int // version of the snapshot format

	parent []byte // the previous token's parent hash, reused if the next token has the same
}

func (r *pageReader) number() int64 {
	n, width := binary.Varint(r.buf)
	if width <= 0 {
		r.bad = true
		return 0
	}
	r.buf = r.buf[width:]
	return n
}

// length reads a length or string index. It sets r.bad if the value exceeds the given maximum.
func (r *pageReader) length(most int) int {
	n, width := binary.Uvarint(r.buf)
	if width <= 0 || n > uint64(most) {
		r.bad = true
		return 0
	}
	r.buf = r.buf[width:]
	return int(n)
}

func (r *pageReader) bytes() []byte {
	n := r.length(len(r.buf))
	if r.bad || n > len(r.buf) {
		r.bad = true
		return nil
	}
	b := r.buf[:n:n]
	r.buf = r.buf[n:]
	return b
}

func (r *pageReader) text() string {
	at := r.length(len(r.texts))
	if r.bad {
		return ""
	}
	if at > 0 {
		return r.texts[at-1]
	}
	s := string(r.bytes())
	r.texts = append(r.texts, s)
	return s
}

func (r *pageReader) list() []string {
	n := r.length(len(r.buf))
	if r.bad || n == 0 {
		return nil
	}
	l := make([]string, 0, min(n, 16))
	for ; n > 0 && !r.bad; n-- {
		l = append(l, r.text())
	}
	return l
}

func (r *pageReader) token() *Token {
	t := &Token{Hash: slices.Clone(r.bytes()), Accessor: string(r.bytes())} // a copy lets the page be freed
	if parent := r.text(); parent != "" {
		if parent != string(r.parent) {
			r.parent = slices.Clip([]byte(parent))
		}
		t.Parent = r.parent
	}
	t.Policies = r.list()
	for n := r.length(len(r.buf)); n > 0 && !r.bad; n-- {
		if t.Meta == nil {
			t.Meta = map[string]string{}
		}
		name := r.text()
		t.Meta[name] = r.text()
	}
	t.DisplayName, t.Path = r.text(), r.text()
	for _, to := range []*int64{&t.Created, &t.TTL, &t.Renewed, &t.Expire, &t.Period, &t.ExplicitMax, &t.Uses} {
		*to = r.number()
	}
	if len(r.buf) == 0 || r.buf[0]&^knownFlags != 0 {
		r.bad = true
		return nil
	}
	flags := r.buf[0]
	t.Renewable = flags&flagRenewable != 0
	r.buf = r.buf[1:]
	t.Role, t.BoundCIDRs = r.text(), r.list()
	if r.format > 2 {
		t.Application = r.text()
	}
	if flags&flagProof != 0 {
		t.Proof = stored.Secret(r.text())
		r.bad = r.bad || len(t.Proof) == 0 || r.format < 9
	}
	if r.bad || len(t.Hash) != 32 {
		r.bad = true
		return nil
	}
	t.Derive()
	return t
}

// readTokenPage decodes a page from a snapshot in format 2 or later. Errors are of type
// *stateerr.Corruption.
func readTokenPage(b []byte, format int) ([]*Token, error) {
	r := &pageReader{buf: b, format: format}
	tokens := make([]*Token, 0, tokensPerPage)
	for len(r.buf) > 0 {
		t := r.token()
		if r.bad || len(tokens) == tokensPerPage {
			return nil, stateerr.Corruptf("malformed token page")
		}
		tokens = append(tokens, t)
	}
	return tokens, nil
}
