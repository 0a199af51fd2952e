package issuerstate

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/btree"
)

// Table holds the issuers and their profiles. It is immutable, except to a Txn.
type Table struct {
	IssuerTree  *btree.Tree[*Issuer]  // name → issuer
	ProfileTree *btree.Tree[*Profile] // issuer / name → profile
	ForeignTree *btree.Tree[*Foreign] // name → foreign issuer
}

// NewTable returns an empty table.
func NewTable() Table {
	return Table{btree.New[*Issuer](), btree.New[*Profile](), btree.New[*Foreign]()}
}

// ProfilePath returns the path under which the state stores a Profile. The path is unambiguous
// because names cannot contain a slash.
func ProfilePath(issuer, name string) []byte { return []byte(issuer + "/" + name) }

// Issuer returns the named issuer, even if it is marked as deleted, or nil if there is none.
func (s *Table) Issuer(name string) *Issuer { return s.IssuerTree.At([]byte(name)) }

// Issuers calls fn for each issuer in name order, including deleted ones.
func (s *Table) Issuers(fn func(*Issuer)) {
	btree.Walk(s.IssuerTree.Root(), func(_ []byte, i *Issuer) bool { fn(i); return false })
}

// IssuerCount returns the number of issuers, including deleted ones.
func (s *Table) IssuerCount() int { return s.IssuerTree.Len() }

// SameIssuers reports whether no issuer, profile or issuer key version changed between states s and o.
func (s *Table) SameIssuers(o *Table) bool { return s.IssuerTree.Root() == o.IssuerTree.Root() }

// Profile returns a profile of an issuer, or nil.
func (s *Table) Profile(issuer, name string) *Profile {
	return s.ProfileTree.At(ProfilePath(issuer, name))
}

// Profiles calls fn for each profile of an issuer, in the order of their names.
func (s *Table) Profiles(issuer string, fn func(*Profile)) {
	btree.WalkPrefix(s.ProfileTree.Root(), ProfilePath(issuer, ""), func(_ []byte, p *Profile) bool { fn(p); return false })
}

// IssuerURLTaken reports whether an ordinary issuer, even a deleted one, has this URL, ignoring a trailing slash. Two issuers with
// one URL would publish their documents at the same address, and only the kid would tell their tokens apart.
func (s *Table) IssuerURLTaken(url string) bool {
	url = strings.TrimSuffix(url, "/")
	return slices.ContainsFunc(btree.Values(s.IssuerTree, nil), func(i *Issuer) bool { return !i.Outbound && strings.TrimSuffix(i.URL, "/") == url })
}

// IssuerNamesAfter returns a page of the names of the issuers that are not deleted.
func (s *Table) IssuerNamesAfter(after string, limit int) []string {
	return btree.NamesAfter(s.IssuerTree, "", after, limit, func(i *Issuer) bool { return i.Deleted == 0 })
}
