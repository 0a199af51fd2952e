//go:build linux || darwin

package jwt

import (
	"fmt"
	"slices"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
)

// MakesIDTokens reports whether logins under a profile get an ID token with the scope openid.
func (i *IssuerView) MakesIDTokens(name string) bool {
	p := i.profiles[name]
	return p != nil && p.OpenID && i.WhyNoIDTokens(name) == ""
}

// WhyNoIDTokens says why a profile makes no ID tokens although it has the scope openid. Otherwise it returns "".
func (i *IssuerView) WhyNoIDTokens(name string) string {
	rules, err := i.Rules(name)
	switch {
	case err != nil || i.Outbound || !slices.Contains(rules.Scopes(), profile.OpenID):
		return ""
	case i.CurrentAlg().Symmetric():
		return "the issuer signs with a shared secret, with which clients cannot verify them"
	case rules.Encryption() != nil && rules.Encryption().TransitKey == "":
		return "the profile encrypts its tokens to an outside recipient, so UserInfo cannot read them"
	case !i.HasEndpoints():
		return "the issuer's iss is not an https URL"
	case !i.profiles[name].OpenID:
		return "the profile was written before all nodes could make them; once they can, write it again"
	}
	return ""
}

// listOpenIDClients returns the names of the clients that get ID tokens.
func (i *IssuerView) listOpenIDClients(st *state.State) map[string]bool {
	names := map[string]bool{}
	for _, c := range st.Grants.Clients(i.Name) {
		if (c.May(grant.AuthorizationCode) || c.May(grant.RefreshToken)) && slices.ContainsFunc(c.Profiles, i.MakesIDTokens) {
			names[c.Name] = true
		}
	}
	return names
}

// warnOfOpenID warns the writer of a profile with the scope openid of what relying parties will miss.
func warnOfOpenID(c *node.Call, issuer, name string) {
	i, err := FindIssuer(c.View, issuer)
	if err != nil {
		return
	}
	if why := i.WhyNoIDTokens(name); why != "" {
		c.Warnings = append(c.Warnings, "the scope openid gives no ID tokens: "+why)
	} else if alg := i.CurrentAlg(); i.MakesIDTokens(name) && alg != jose.RS256 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("ID tokens are signed with %s, and some relying parties take only RS256, or must be told of another algorithm; jwt/rotate/%s changes it with 'alg'", alg, issuer))
	}
}

// MintIDToken issues the ID token that goes with the latest token of Mint. A chunk of the audit record
// describes it, as one describes each token of a batch.
func (w *Minter) MintIDToken(a *gate.Admission, login profile.Login) ([]byte, error) {
	jti, v := newJTI(jose.IDToken), w.issuer.signer
	claims, err := profile.IDToken(w.minted, login, jti)
	if err != nil {
		return nil, err
	}
	token, err := w.compact(jose.NewProtected(w.issuer.algOf(v), v.KID, "JWT", ""), claims)
	if err != nil {
		return nil, err
	}
	a.Note("id_token_jti", jti)
	recordItems(w.call, a, []audit.ItemHash{{JTI: jti, KeyVersion: v.Number, Output: w.s.node.Hash(gate.HashToken, w.issuer.UUID, token)}})
	return token, nil
}

// offersOpenID reports whether one of the issuer's profiles makes ID tokens.
func (i *IssuerView) offersOpenID() bool {
	for name := range i.profiles {
		if i.MakesIDTokens(name) {
			return true
		}
	}
	return false
}
