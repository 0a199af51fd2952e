package wire

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// jwksPairJSON is the JSON form of a JWKSPair. Terraform compares the items of jwks_pairs as maps, so it reports a
// change unless an empty CA and a missing one both read back as they were written.
type jwksPairJSON struct {
	JWKSURL     string  `json:"jwks_url"`
	JWKSCAPEM   *string `json:"jwks_ca_pem,omitzero"`
	BoundIssuer string  `json:"bound_issuer,omitzero"`
}

// MarshalJSONTo includes an empty JWKSCAPEM unless OmitEmptyCA is set.
func (p JWKSPair) MarshalJSONTo(enc *jsontext.Encoder) error {
	out := jwksPairJSON{JWKSURL: p.JWKSURL, BoundIssuer: p.BoundIssuer}
	if p.JWKSCAPEM != "" || !p.OmitEmptyCA {
		out.JWKSCAPEM = &p.JWKSCAPEM
	}
	return json.MarshalEncode(enc, &out)
}

// UnmarshalJSONFrom sets OmitEmptyCA if jwks_ca_pem is missing or null.
func (p *JWKSPair) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	var in jwksPairJSON
	if err := json.UnmarshalDecode(dec, &in); err != nil {
		return err
	}

	*p = JWKSPair{JWKSURL: in.JWKSURL, BoundIssuer: in.BoundIssuer, OmitEmptyCA: in.JWKSCAPEM == nil}
	if in.JWKSCAPEM != nil {
		p.JWKSCAPEM = *in.JWKSCAPEM
	}
	return nil
}
