package transitapi

import (
	"reflect"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/api/internal/rest"
)

// JWKSRoutes returns the routes for the public keys of a key that signs JWTs.
func JWKSRoutes() []*rest.Route {
	jwks := rest.ResponseOf[rest.Bare[KeyJWKS]]()
	return []*rest.Route{
		{Methods: "GET", Path: "{mount}/keys/{name}/jwks", Operation: "transit/keys/jwks", PolicyOmits: "/jwks",
			Summary: "Read a key's public keys as a JWKS. A policy grants this together with reading the key.",
			Handler: rest.HandleQuery(readJWKS).Returning(jwks)},
		{Methods: "GET HEAD OPTIONS", Path: "{mount}/keys/{name}/jwks.json", Operation: "transit/jwks",
			Auth:    rest.Public,
			Summary: "Read the JWKS of a key that has the setting `public_jwks`.",
			Handler: rest.PublicDocument("transit/jwks", rest.MediaJWKS, jwks, publicJWKS).
				WithQuery(reflect.TypeFor[jwksQuery]())},
	}
}

type jwksQuery struct {
	// The algorithm to state in each JWK, such as `RS256`. By default, a JWK states its algorithm only if the key's
	// type has no other.
	Alg rest.Param `json:"alg"`
}

func readJWKS(rq *rest.Request, q *jwksQuery, _ *rest.Nothing) (rest.Bare[jsontext.Value], error) {
	jwks, err := rq.Server.KMS.Transit.ReadJWKS(rq.Call, keyRef(rq), q.Alg.Text())
	return rest.Bare[jsontext.Value]{Value: jwks}, err
}

func publicJWKS(rq *rest.Request) (rest.Document, error) {
	found, err := rq.Server.KMS.Transit.PublicJWKS(rq.Call, keyRef(rq), rest.QueryOf[jwksQuery](rq).Alg.Text())
	return rest.Document(found), err
}

// These types describe a key's JWKS in the OpenAPI document. Package transit encodes it.
type (
	// KeyJWKS is the JSON Web Key Set (RFC 7517) of a transit key.
	KeyJWKS struct {
		Keys []KeyJWK `json:"keys"` // The public keys of the published versions, newest first.
	}
	// KeyJWK is the public key of one version of a transit key.
	KeyJWK struct {
		rest.JWKFields
		// The JOSE algorithm. For an RSA or Ed25519 key, it is present only if you set the `alg` parameter.
		Alg string   `json:"alg,omitzero"`
		X5C []string `json:"x5c,omitzero"` // The version's certificate chain, if it has one, as DER in base64.
	}
)
