package issuerstate

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Limits on foreign issuers.
const (
	MaxForeign     = 100 // every node fetches the keys of each
	MaxForeignURLs = 8   // a revocation has an entry for each

	// MaxForeignTTL is the highest ForeignRules.MaxTTL, in seconds. Revocations are kept by it, and not by
	// the issuer's setting, so that no later setting can accept a token whose revocation is gone.
	MaxForeignTTL = 31 * 24 * 60 * 60
)

// Foreign is an issuer outside Signet, whose tokens Signet verifies and revokes.
type Foreign struct {
	Name  string       `codec:"n"`
	UUID  string       `codec:"u"` // differs if the issuer is recreated under the same name
	Rules ForeignRules `codec:"r"`

	// Closed is set if a restore brought the issuer back. It accepts no token until it is written again.
	Closed  bool  `codec:"x,omitempty"`
	Created int64 `codec:"c"` // Unix nanoseconds
	Updated int64 `codec:"w"` // Unix nanoseconds
}

// ForeignRules says which tokens a foreign issuer accepts, and what their subjects are called here.
type ForeignRules struct {
	URLs      []string    `codec:"i"` // accepted values of iss
	JWKSURL   string      `codec:"j"`
	JWKSCA    string      `codec:"k,omitempty"` // PEM; "" for the system's CAs
	Algs      []string    `codec:"a"`
	Audiences []string    `codec:"d"`
	Prefix    string      `codec:"p"`           // goes before a token's sub and client_id
	MaxTTL    int64       `codec:"t"`           // seconds
	Leeway    int64       `codec:"l,omitempty"` // seconds
	Claims    []ClaimRule `codec:"c,omitempty"` // sorted by pointer

	AudienceClaim string `codec:"A,omitempty"` // name or JSON pointer of the claim that replaces aud
}

// ClaimRule requires one of Values at a JSON pointer into a token's claims.
type ClaimRule struct {
	Pointer string   `codec:"p"`
	Values  []string `codec:"v"`
}

// hasURL reports whether iss is one of f's, ignoring a trailing slash.
func (f *Foreign) hasURL(iss string) bool {
	iss = strings.TrimSuffix(iss, "/")
	return slices.ContainsFunc(f.Rules.URLs, func(url string) bool { return strings.TrimSuffix(url, "/") == iss })
}

// RevocationOwners returns the names under which f's revocations are stored: one for each iss, so that a
// later foreign issuer of the same tokens inherits them. No issuer of Signet has such a name.
func (f *Foreign) RevocationOwners() (owners []string) {
	for _, url := range f.Rules.URLs {
		owners = append(owners, "foreign\x00"+strings.TrimSuffix(url, "/"))
	}
	return owners
}

// Foreign returns the named foreign issuer, or nil.
func (s *Table) Foreign(name string) *Foreign { return s.ForeignTree.At([]byte(name)) }

// CheckNotForeign returns ErrIssuerIsForeign if a foreign issuer has the name or the iss that an issuer of
// Signet is about to get.
func (s *Table) CheckNotForeign(name, iss string) error {
	if slices.ContainsFunc(btree.Values(s.ForeignTree, nil), func(f *Foreign) bool { return f.Name == name || f.hasURL(iss) }) {
		return stateerr.ErrIssuerIsForeign
	}
	return nil
}

// checkForeign returns why f cannot stand beside the other issuers, deleted and outbound ones included.
func (tx *Txn) checkForeign(f *Foreign) error {
	for _, i := range btree.Values(tx.IssuerTree, nil) {
		if i.Name == f.Name {
			return stateerr.ErrForeignName
		}
		for _, v := range tx.VersionsOf(i.Mount, i.Name) {
			if f.hasURL(i.URL) || f.hasURL(i.IssOf(v)) {
				return stateerr.ErrIssuerTaken
			}
		}
	}
	others := slices.DeleteFunc(btree.Values(tx.ForeignTree, nil), func(o *Foreign) bool { return o.Name == f.Name })
	for _, o := range others {
		switch {
		case slices.ContainsFunc(o.Rules.URLs, f.hasURL):
			return stateerr.ErrIssuerTaken
		case strings.HasPrefix(o.Rules.Prefix, f.Rules.Prefix), strings.HasPrefix(f.Rules.Prefix, o.Rules.Prefix):
			return stateerr.ErrForeignSubject
		}
	}
	if len(others) >= MaxForeign {
		return stateerr.ErrTooManyForeign
	}
	return nil
}

// ForeignSection returns the foreign issuers of a snapshot.
func (tx *Txn) ForeignSection() stored.Section {
	return stored.Records(tx.foreign, func(f *Foreign) []byte { return []byte(f.Name) }, nil)
}

// PutForeign creates or replaces a foreign issuer, and opens a closed one. Its Basis is the issuer that it
// replaces. Result: *Foreign.
type PutForeign struct {
	Name  string       `codec:"n"`
	UUID  string       `codec:"u"` // for a new issuer
	Rules ForeignRules `codec:"r"`
	stored.Basis
}

func (c *PutForeign) Apply(tx *Txn) error {
	old, f := tx.Foreign(c.Name), &Foreign{Name: c.Name, UUID: c.UUID, Rules: c.Rules, Created: tx.Time, Updated: tx.Time}
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	if err := tx.checkForeign(f); err != nil {
		return err
	}
	if old != nil {
		f.UUID, f.Created = old.UUID, old.Created
	}
	tx.foreign.Insert([]byte(f.Name), f)
	tx.Result = f
	return nil
}

func (c *PutForeign) MinLevel() uint64 {
	return stored.LevelIf(c.Rules.AudienceClaim != "", feature.AudienceClaim)
}

// Downgrade drops nothing, because the issuer would then accept other tokens.
func (c *PutForeign) Downgrade(uint64) stored.Command { return c }

func (c *PutForeign) ReplayResult(tx *Txn) any { return stored.Result(tx.Foreign(c.Name)) }

func (c *PutForeign) Validate() error {
	r := &c.Rules
	if c.Name == "" || c.UUID == "" || r.Prefix == "" || len(r.URLs) == 0 || len(r.URLs) > MaxForeignURLs ||
		r.MaxTTL <= 0 || r.MaxTTL > MaxForeignTTL || r.Leeway < 0 || r.Leeway > IssuedLeeway {
		return stateerr.Corruptf("foreign issuer is incomplete or exceeds a limit")
	}
	return c.Basis.Validate()
}

// DeleteForeign removes a foreign issuer, if there is one. Its revocations stay.
type DeleteForeign struct {
	Name string `codec:"n"`
}

func (c *DeleteForeign) Apply(tx *Txn) error {
	tx.foreign.Delete([]byte(c.Name))
	return nil
}

func (*PutForeign) IsCommand()    {}
func (*DeleteForeign) IsCommand() {}

// foreignWithUUID returns the named foreign issuer if it has the given UUID, or nil.
func (tx *Txn) foreignWithUUID(name, uuid string) *Foreign {
	if f := tx.Foreign(name); f != nil && f.UUID == uuid {
		return f
	}
	return nil
}

// revokeForeign applies c to a foreign issuer, which has no grants. "Now" includes the leeway: by so much
// the issuer's clock may be ahead, and with it the iat of a token that is accepted at this moment.
func (c *RevokeIssued) revokeForeign(tx *Txn, f *Foreign) error {
	longest := revocation.CeilMinutes(addSaturating(tx.Time, stored.Nanos(MaxForeignTTL, 2*IssuedLeeway, IssuedMargin)))
	_, err := c.store(tx, tx.IssuedBefore(c.Dated)+f.Rules.Leeway, longest)
	if err == nil {
		tx.Result = c.ReplayResult(tx)
	}
	return err
}
