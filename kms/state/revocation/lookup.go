package revocation

// Claims holds the parts of a JWT by which it can be revoked. Empty fields are not looked up.
type Claims struct {
	JTI         string
	Payload     []byte // the token's payload, which identifies a token that has no jti
	Subject     string
	Application string

	// PayloadDigest is the SHA-256 hash of the payload, for a caller that no longer has the payload itself.
	PayloadDigest []byte
}

// Status is the revocation status of a token.
type Status struct {
	Revoked bool
	Spent   bool // true if the token is single-use and has been used
	// RevokedBefore is the revoked-before time of the token's subject, its application or both
	// together, in Unix seconds, or 0 if there is none. A token issued before this time is revoked.
	RevokedBefore int64
}

// Lookup returns a token's revocation status. k is the Key of the token's issuer.
//
// Lookup runs on every verification, so it is tuned for speed. It skips any Kind with no entries,
// and starts all searches (token, subject, application, grant) before finishing any, so that their
// CPU cache misses overlap.
func (t *Table) Lookup(k *Key, c *Claims) (out Status) {
	var token, subject, application, grant search
	if t.counts[KindToken] != 0 {
		switch {
		case c.JTI != "":
			token.start(t, k.Token(c.JTI))
		case len(c.Payload) != 0:
			token.start(t, k.Payload(c.Payload))
		case len(c.PayloadDigest) != 0:
			token.start(t, k.payloadDigest(c.PayloadDigest))
		}
	}
	if t.counts[KindSubject] != 0 && c.Subject != "" {
		subject.start(t, k.Subject(c.Subject))
		if c.Application != "" {
			grant.start(t, k.Grant(c.Subject, c.Application))
		}
	}
	if t.counts[KindApplication] != 0 && c.Application != "" {
		application.start(t, k.Application(c.Application))
	}
	mark := token.mark()
	out.Revoked, out.Spent = mark&MarkRevoked != 0, mark&MarkUsed != 0
	out.RevokedBefore = max(subject.mark().RevokedBefore(), application.mark().RevokedBefore(), grant.mark().RevokedBefore())
	return out
}

// search holds the state of a lookup of one ID in the revocation list.
type search struct {
	id   ID
	page *entryPage // page that would hold id; nil if that page is empty
	at   int        // estimated index of id in the page
	near uint32     // prefetched value of page.keys[at]
}

// start begins a search: it finds the page for the ID and prefetches the entry where the ID is
// likely to be. The CPU can begin the next search while that memory load completes.
func (k *search) start(t *Table, id ID) {
	page := t.page(&id)
	if page == nil || len(page.keys) == 0 {
		return
	}
	at := page.guess(keyOf(id[:]))
	k.id, k.page, k.at, k.near = id, page, at, page.keys[at]
}

// mark finishes the search and returns the entry's mark, or 0 if there is no entry.
func (k *search) mark() Mark {
	if k.page == nil {
		return 0
	}
	at, found := k.page.findFrom(&k.id, k.at, k.near)
	if !found {
		return 0
	}
	return MarkOf(k.page.entry(at))
}

// Counts holds the number of entries of each kind. Expired entries count, and remain in effect,
// until they are removed.
type Counts struct{ Tokens, Subjects, Applications int }

// All returns the total number of entries.
func (n Counts) All() int { return n.Tokens + n.Subjects + n.Applications }

// Counts returns the number of entries of each kind.
func (t *Table) Counts() Counts {
	return Counts{t.counts[KindToken], t.counts[KindSubject], t.counts[KindApplication]}
}

// NextExpiry returns the earliest expiry in Unix nanoseconds. ok is false if t is empty.
func (t *Table) NextExpiry() (at int64, ok bool) { return NanosOf(t.next), t.next != never }
