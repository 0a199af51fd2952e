package grant

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stored"
)

// KeySize is the size in bytes of a Key.
const KeySize = 16

// Key identifies a grant within its issuer: 8 bytes each of the IDs under which its subject and its
// application are revoked. A user's grants therefore lie together.
type Key = [KeySize]byte

// KeyOf returns the key of a user's grant to a client. k is the issuer's key for revocation IDs.
func KeyOf(k *revocation.Key, subject, client string) (key Key) {
	user, application := k.Subject(subject), k.Application(client)
	copy(key[:8], user[:])
	copy(key[8:], application[:])
	return key
}

// pathOf returns the tree key of a client's name, of a Key, or of a prefix of either. Names of
// issuers contain no slash.
func pathOf[T string | []byte](issuer string, rest T) []byte {
	return append(append(append(make([]byte, 0, len(issuer)+1+len(rest)), issuer...), '/'), rest...)
}

// Table holds the clients and grants of all issuers. It is immutable.
type Table struct {
	clients  *btree.Tree[*Client]  // issuer / name → client
	grants   *btree.Tree[packed]   // issuer / Key → grant
	removals *btree.Tree[struct{}] // index of grants, ordered by the time of their removal
}

// NewTable returns an empty table.
func NewTable() Table {
	return Table{btree.New[*Client](), btree.New[packed](), btree.New[struct{}]()}
}

// Counts returns the number of clients and of grants.
func (t Table) Counts() (clients, grants int) { return t.clients.Len(), t.grants.Len() }

// Client returns a client of an issuer, or nil.
func (t Table) Client(issuer, name string) *Client { return t.clients.At(pathOf(issuer, name)) }

// Clients returns an issuer's clients, sorted by name.
func (t Table) Clients(issuer string) []*Client {
	return btree.Values(t.clients, pathOf(issuer, ""))
}

// HasSecretsOf reports whether the secret IDs of a role are the secrets of a client, at any issuer.
func (t Table) HasSecretsOf(role string) (found bool) {
	btree.Walk(t.clients.Root(), func(_ []byte, c *Client) bool {
		found = c.AppRole == role
		return found
	})
	return found
}

// Grant returns a user's grant to a client, or nil. It has only the families that are alive at now.
func (t Table) Grant(c *Client, k *revocation.Key, subject string, now uint32) *Grant {
	key := KeyOf(k, subject, c.Name)
	p, _ := t.grants.Get(pathOf(c.Issuer, key[:]))
	return liveGrant(p, c, subject, now)
}

// liveGrant unpacks a grant without its ended families. It returns nil if the grant is missing or
// due for removal, or belongs to another user or client whose Key collides.
func liveGrant(p packed, c *Client, subject string, now uint32) *Grant {
	if p == nil || now >= removal(p.ends()) {
		return nil
	}
	g := p.unpack()
	if g.Subject != subject || g.Client != c.Name {
		return nil
	}
	g.prune(now, c.EndedBefore)
	return g
}

// GrantsOf returns a user's grants at an issuer, as Grant does, sorted by client.
func (t Table) GrantsOf(issuer string, k *revocation.Key, subject string, now uint32) (all []*Grant) {
	user := k.Subject(subject)
	for _, p := range btree.Values(t.grants, pathOf(issuer, user[:8])) {
		texts, _, _ := p.split()
		if c := t.Client(issuer, string(texts[1])); c != nil {
			if g := liveGrant(p, c, subject, now); g != nil {
				all = append(all, g)
			}
		}
	}
	slices.SortFunc(all, func(a, b *Grant) int { return cmp.Compare(a.Client, b.Client) })
	return all
}

// NextRemoval returns when the next grant is removed, in Unix nanoseconds. ok is false if there is
// no grant.
func (t Table) NextRemoval() (at int64, ok bool) { return stored.FirstTime(t.removals) }
