package jwt

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

// maySeeIssuer reports whether the caller may see the present settings of the issuer at the
// request's path. Every update is answered with them.
func maySeeIssuer(c *node.Call) bool {
	return c.Caller.Allow(c.Path, policy.Read) || c.Caller.Allow(c.Path, policy.Update)
}

// asCreated answers a repeated request with the issuer that it created at the given time. It
// takes only immutable fields from the present one. Error: errs.IdempotencySpent if the request did
// not create that issuer.
func asCreated(r *wire.IssuerRequest, present wire.IssuerData, created int64) (wire.IssuerData, error) {
	set, err := initialSettings(r)
	if err != nil || !present.CreationTime.Equal(timeOf(created)) {
		return wire.IssuerData{}, errs.Errorf(errs.IdempotencySpent, "this request was carried out before; to see the present issuer %s needs read", present.Name)
	}
	out := &issuerView{
		Issuer: &stored.Issuer{
			Name: present.Name, URL: present.Issuer, Alg: present.Alg, Created: created, Revision: 1,
			JWKSURI: set.jwksURI, MaxAge: set.maxAge, Leeway: set.leeway, Lead: set.lead, Period: set.period,
			DeletionAllowed: r.DeletionAllowed.Value,
		},
		key: &stored.Key{Type: stored.KeyType(present.KeyType)},
	}
	if len(present.Versions) > 0 && present.Versions[0].CreationTime.Equal(present.CreationTime) { // the first version is still on record
		v := present.Versions[0]
		out.versions = []*stored.KeyVersion{{Number: uint32(v.Version), KID: v.KID, Imported: v.Imported, State: stored.Active, Created: created, Activated: created}}
		out.signer, out.key.Latest = out.versions[0], uint32(v.Version)
	}
	return describeIssuer(out), nil
}
