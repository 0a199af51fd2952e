package state

import (
	"encoding/binary"
	"slices"
)

// A page of tokens in a snapshot, decoded ten times as fast as the same tokens in
// msgpack. Numbers are varints (encoding/binary), flags one byte of bits. A text
// is 0, its length and its bytes where it occurs first on the page, and then one
// more than its place among the texts of the page, so that what tokens have in
// common is kept once, in the page and in memory. The format belongs to the
// number of the snapshot's: see snapshotFormat.

const (
	flagRenewable = 1 << iota
	knownFlags    = flagRenewable
)

type pageWriter struct {
	buf    []byte
	texts  map[string]uint64 // text → its place, from 1
	parent string            // of the last token: siblings need no copy each
}

func (w *pageWriter) number(n int64)  { w.buf = binary.AppendVarint(w.buf, n) }
func (w *pageWriter) length(n int)    { w.buf = binary.AppendUvarint(w.buf, uint64(n)) }
func (w *pageWriter) bytes(b []byte)  { w.length(len(b)); w.buf = append(w.buf, b...) }
func (w *pageWriter) alone(s string)  { w.length(len(s)); w.buf = append(w.buf, s...) } // a text that occurs once
func (w *pageWriter) list(l []string) { w.length(len(l)); w.each(l) }

func (w *pageWriter) each(l []string) {
	for _, s := range l {
		w.text(s)
	}
}

func (w *pageWriter) text(s string) {
	if at, known := w.texts[s]; known {
		w.buf = binary.AppendUvarint(w.buf, at)
		return
	}
	if w.texts == nil {
		w.texts = map[string]uint64{}
	}
	w.texts[s] = uint64(len(w.texts)) + 1
	w.buf = append(w.buf, 0)
	w.alone(s)
}

func (w *pageWriter) token(t *Token) {
	w.bytes(t.Hash)
	w.alone(t.Accessor)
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
	w.buf = append(w.buf, flags)
	w.text(t.Role)
	w.list(t.BoundCIDRs)
	w.text(t.Application)
}

// pageReader reads what pageWriter wrote. After the first mistake it reads nothing
// more, and bad is set.
type pageReader struct {
	buf    []byte
	texts  []string
	bad    bool
	format int // of the snapshot

	policies []string // of the last token, for those that have the same
	set      string   // joined
	parent   []byte   // likewise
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

// length reads a length or a place, which is at most what is left, or the number
// of texts.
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
	t := &Token{Hash: r.bytes(), Accessor: string(r.bytes())}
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
	t.Renewable = r.buf[0]&flagRenewable != 0
	r.buf = r.buf[1:]
	t.Role, t.BoundCIDRs = r.text(), r.list()
	if r.format > 2 {
		t.Application = r.text()
	}
	if r.bad || len(t.Hash) != 32 {
		r.bad = true
		return nil
	}
	t.derive()
	if t.policySet == r.set {
		t.Policies, t.policySet = r.policies, r.set
	} else {
		r.policies, r.set = t.Policies, t.policySet
	}
	return t
}

// readPage reads all tokens of a page, as a format of snapshot has them, from 2 on.
// Error: a *Corruption.
func readPage(b []byte, format int) ([]*Token, error) {
	r := &pageReader{buf: b, format: format}
	tokens := make([]*Token, 0, tokenPage)
	for len(r.buf) > 0 {
		t := r.token()
		if r.bad || len(tokens) == tokenPage {
			return nil, corrupt("a page of tokens is damaged")
		}
		tokens = append(tokens, t)
	}
	return tokens, nil
}
