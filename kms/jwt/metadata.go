package jwt

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/stored"
)

// offer is what an issuer's clients may do at its token endpoint. Both lists are sorted.
type offer struct {
	grantTypes, authMethods []string
	endpoints               bool // every node serves the endpoints below the issuer's URL
}

func offerOf(st *state.State, issuer string) (o offer) {
	for _, c := range st.Grants.Clients(issuer) {
		o.grantTypes = append(o.grantTypes, c.GrantTypes...)
		if c.Public() {
			o.authMethods = append(o.authMethods, grant.NoSecret)
		} else { // a client may send its secret either way
			o.authMethods = append(o.authMethods, grant.SecretBasic, grant.SecretPost)
		}
	}
	return offer{sortedSet(o.grantTypes), sortedSet(o.authMethods), st.Membership.Level >= stored.GrantLevel}
}

func sortedSet(list []string) []string {
	return slices.Clone(slices.Compact(slices.Sorted(slices.Values(list))))
}

// metadata encodes a discovery document (RFC 8414, section 2). It names only endpoints and features
// that answer. response_types_supported and OpenID's subject_types_supported are always there,
// because the specifications require them.
func (i *IssuerView) metadata(o offer, openID bool) []byte {
	m := map[string]any{"issuer": i.URL, "response_types_supported": []string{"none"}}
	if at := i.jwksURI(); at != "" {
		m["jwks_uri"] = at
	}
	if openID {
		m["id_token_signing_alg_values_supported"] = []string{i.Alg}
		m["subject_types_supported"] = []string{"public"}
	}
	if !o.endpoints || checkWebURL("issuer", i.URL, false) != nil { // an imported key's iss need not be a URL
		return encodeDocument(m)
	}
	base, secrets := strings.TrimSuffix(i.URL, "/"), []string{grant.SecretBasic, grant.SecretPost}
	m["introspection_endpoint"] = base + "/introspect"
	m["introspection_endpoint_auth_methods_supported"] = append(secrets, "Bearer")
	m["revocation_endpoint"] = base + "/revoke"
	m["revocation_endpoint_auth_methods_supported"] = sortedSet(slices.Concat(secrets, o.authMethods))
	if len(o.grantTypes) == 0 {
		return encodeDocument(m)
	}
	m["token_endpoint"] = base + "/token"
	m["token_endpoint_auth_methods_supported"] = o.authMethods
	m["grant_types_supported"] = o.grantTypes
	if slices.Contains(o.grantTypes, grant.AuthorizationCode) {
		m["code_challenge_methods_supported"] = []string{"S256"}
		if i.AuthorizationEndpoint != "" {
			m["authorization_endpoint"] = i.AuthorizationEndpoint
			m["response_types_supported"] = []string{"code"}
			m["authorization_response_iss_parameter_supported"] = true // RFC 9207; the login server must send it
		}
	}
	return encodeDocument(m)
}
