package jwt

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// maySeeIssuer reports whether the caller may see the current settings of the issuer at the
// request's path. Either the read or the update capability is enough, because the response to an
// update also shows the settings.
func maySeeIssuer(c *node.Call) bool {
	return c.Caller.Allow(c.Path, policy.Read) || c.Caller.Allow(c.Path, policy.Update)
}

// asCreated rebuilds the original response for a retried create request. It copies only immutable
// fields from the current issuer. Error: errs.IdempotencySpent if the request did not create this
// issuer.
func asCreated(r *wire.IssuerRequest, current wire.IssuerData, created int64) (wire.IssuerData, error) {
	set, err := initialSettings(r)
	if err != nil || !current.CreationTime.Equal(timeOf(created)) {
		return wire.IssuerData{}, errs.Errorf(errs.IdempotencySpent, "this request was already applied; viewing the current issuer %s needs the read capability", current.Name)
	}
	alg := initialAlg(r) // a rotation may have changed the current one
	typ, _, _ := keyTypeFor(alg, r.KeyType.Value)
	out := &IssuerView{
		Issuer: &issuerstate.Issuer{
			Name: current.Name, URL: current.Issuer, Alg: string(alg), Outbound: current.Outbound, Created: created, Revision: 1,
			JWKSURI: set.jwksURI, MaxAge: set.maxAge, Leeway: set.leeway, Lead: set.lead, Period: set.period,
			DeletionAllowed: r.DeletionAllowed.Value,
		},
		key: &keystate.Key{Type: typ},
	}
	if len(current.Versions) > 0 && current.Versions[0].CreationTime.Equal(current.CreationTime) {
		// The oldest key version has the issuer's creation time, so it is the issuer's original
		// signing key.
		v := current.Versions[0]
		out.versions = []*keystate.KeyVersion{{Number: uint32(v.Version), Type: typ, KID: v.KID, Imported: v.Imported, State: keystate.Active, Created: created, Activated: created}}
		out.signer, out.key.Latest = out.versions[0], uint32(v.Version)
	}
	return describeIssuer(out), nil
}
