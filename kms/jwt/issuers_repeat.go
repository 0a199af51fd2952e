package jwt

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// maySeeIssuer reports whether the caller may see the present settings of the issuer at the
// request's path. Every update is answered with them.
func maySeeIssuer(c *node.Call) bool {
	return c.Caller.Allow(c.Path, policy.Read) || c.Caller.Allow(c.Path, policy.Update)
}

// asCreated answers a repeated request with the issuer that it created at the given time. It
// takes only immutable fields from the present one. Error: errs.IdempotencySpent if the request did
// not create that issuer.
func (r *IssuerRequest) asCreated(present IssuerInfo, created int64) (IssuerInfo, error) {
	set, err := r.initialSettings()
	if err != nil || present.Created != created {
		return IssuerInfo{}, errs.Errorf(errs.IdempotencySpent, "this request was carried out before; to see the present issuer %s needs read", present.Name)
	}
	out := IssuerInfo{
		Issuer: &state.Issuer{
			Name: present.Name, URL: present.URL, Alg: present.Alg, Created: created, Revision: 1,
			JWKSURI: set.jwksURI, MaxAge: set.maxAge, Leeway: set.leeway, Lead: set.lead, Period: set.period,
			DeletionAllowed: r.DeletionAllowed != nil && *r.DeletionAllowed,
		},
		Key: &state.Key{Type: present.Key.Type},
	}
	if !jose.Alg(out.Alg).Symmetric() {
		out.JWKS = (&issuerView{Issuer: out.Issuer}).jwksURI()
	}
	if len(present.Versions) > 0 && present.Versions[0].Created == created { // the first version is still on record
		v := present.Versions[0]
		out.Versions = []*state.KeyVersion{{Number: v.Number, KID: v.KID, Imported: v.Imported, State: state.Active, Created: created, Activated: created}}
		out.Signer, out.Key.Latest = v.Number, v.Number
	}
	return out, nil
}
