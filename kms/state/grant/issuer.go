package grant

import (
	"bytes"

	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Issuer changes the clients and grants of one issuer, within one command. Its methods return a
// stateerr.Refusal only before they have changed anything.
type Issuer struct {
	Txn
	Name    string
	Key     revocation.Key    // derives the issuer's revocation IDs
	Revoked *revocation.Table // the revocations before the command
	Time    int64             // the command's time, in Unix nanoseconds
}

// MaxClients is the maximum number of clients of an issuer.
const MaxClients = 10_000

func (i *Issuer) now() uint32 { return Seconds(i.Time) }

// PutClient creates or replaces a client.
func (i *Issuer) PutClient(c Client) {
	path := pathOf(i.Name, c.Name)
	c.Issuer, c.Created, c.Updated, c.EndedBefore = i.Name, i.Time, i.Time, 0
	if old, ok := i.clients.Get(path); ok {
		c.Created, c.EndedBefore = old.Created, old.EndedBefore
	}
	i.clients.Insert(path, &c)
}

// DeleteClient removes a client and its grants, so that a new client of that name inherits no
// consent. It scans the issuer's grants, because clients are rarely deleted.
func (i *Issuer) DeleteClient(name string) {
	if _, existed := i.clients.Delete(pathOf(i.Name, name)); !existed {
		return
	}
	application := i.Key.Application(name)
	for _, path := range i.pathsUnder(pathOf(i.Name, "")) {
		if bytes.HasSuffix(path, application[:8]) {
			i.remove(path)
		}
	}
}

// Ref names a grant in a command.
type Ref struct {
	Subject string `codec:"s"`
	Client  string `codec:"c"`

	// ClientUpdated is Client.Updated as the request read it. If the client was written since, the
	// command is refused as stale. 0 skips the check.
	ClientUpdated int64 `codec:"v,omitempty"`
}

func (r *Ref) valid() bool {
	return r.Subject != "" && r.Client != "" && len(r.Subject) <= maxName && len(r.Client) <= maxName
}

// find returns a grant's path, and the grant or nil. Errors: ErrClientMissing, ErrStale.
func (i *Issuer) find(r *Ref) ([]byte, *Grant, error) {
	c, ok := i.clients.Get(pathOf(i.Name, r.Client))
	if !ok {
		return nil, nil, stateerr.ErrClientMissing
	}
	if r.ClientUpdated != 0 && r.ClientUpdated != c.Updated {
		return nil, nil, stateerr.ErrStale
	}
	key := KeyOf(&i.Key, r.Subject, r.Client)
	path := pathOf(i.Name, key[:])
	p, _ := i.grants.Get(path)
	return path, liveGrant(p, c, r.Subject, i.now()), nil
}

// checkNotRevoked returns ErrStale if an access token that is issued in the command's second would
// be revoked already. The request then waits for the next second and proposes again.
func (i *Issuer) checkNotRevoked(r *Ref) error {
	if i.Revoked.Lookup(&i.Key, &revocation.Claims{Subject: r.Subject, Application: r.Client}).RevokedBefore > int64(i.now()) {
		return stateerr.ErrStale
	}
	return nil
}

// Revocation is a revoked-before time, and what it ends besides access tokens.
type Revocation struct {
	ID     revocation.ID // of a subject, an application, or both together
	Before int64         // Unix seconds
	Grant  []byte        // with the ID of both together: the grant's Key
	Family []byte        // with Grant: the hash of the one family to end; empty to remove the grant
}

// ValidTarget reports whether the Grant and Family of a Revocation have the right sizes.
func ValidTarget(key, family []byte) bool {
	return len(key) == KeySize && (len(family) == 0 || len(family) == len(FamilyHash{}))
}

// Revoke ends the grants and families that revocations cover.
func (i *Issuer) Revoke(all []Revocation) {
	applications := map[revocation.ID]int64{} // ID → revoked-before time
	for _, r := range all {
		switch {
		case len(r.Family) != 0:
			i.endFamilies(pathOf(i.Name, r.Grant), func(f Family) bool { return f.Hash == FamilyHash(r.Family) })
		case len(r.Grant) != 0:
			i.remove(pathOf(i.Name, r.Grant))
		case revocation.KindOf(r.ID[0]) == revocation.KindSubject:
			for _, path := range i.pathsUnder(pathOf(i.Name, r.ID[:8])) {
				i.endFamilies(path, func(f Family) bool { return int64(f.Begun) < r.Before })
			}
		default:
			applications[r.ID] = max(applications[r.ID], r.Before)
		}
	}
	if len(applications) == 0 {
		return
	}
	for _, old := range i.table.Clients(i.Name) {
		if before := applications[i.Key.Application(old.Name)]; before > old.EndedBefore {
			c := *old
			c.EndedBefore = before
			i.clients.Insert(pathOf(i.Name, c.Name), &c)
		}
	}
}

func (i *Issuer) endFamilies(path []byte, ended func(Family) bool) {
	if p, ok := i.grants.Get(path); ok {
		g := p.unpack()
		g.endFamilies(ended)
		i.save(path, g, i.now())
	}
}
