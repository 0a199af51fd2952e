package transit

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// extensionRequest is the attribute of a certificate request that holds extensions (RFC 2985, section 5.4.2).
type extensionRequest struct {
	Type   asn1.ObjectIdentifier
	Values [][]pkix.Extension `asn1:"set"`
}

// fitExtensions returns a template's attributes for a key of type t. It removes the key identifiers,
// which name the template's key, and warns of that and of a key usage that t cannot have. An attribute
// without an identifier stays byte for byte.
func fitExtensions(c *node.Call, t keystate.KeyType, attributes []asn1.RawValue) (out []asn1.RawValue, err error) {
	unfit := func(e pkix.Extension) bool {
		switch e.Id.String() {
		case "2.5.29.14", "2.5.29.35": // RFC 5280, sections 4.2.1.2 and 4.2.1.1
			c.Warn("the template's subject or authority key identifier names another key, and was left out; the CA computes the right one")
			return true
		case "2.5.29.15": // section 4.2.1.3
			const keyEncipherment, dataEncipherment = 2, 3
			var usage asn1.BitString
			if _, err := asn1.Unmarshal(e.Value, &usage); err == nil && !t.RSA() && usage.At(keyEncipherment)+usage.At(dataEncipherment) != 0 {
				c.Warn("the template's key usage has keyEncipherment or dataEncipherment, which a key of type " +
					string(t) + " doesn't support; a CA may reject the request")
			}
		}
		return false
	}
	for _, attribute := range attributes {
		var r extensionRequest
		if _, err := asn1.Unmarshal(attribute.FullBytes, &r); err != nil || len(r.Values) != 1 {
			out = append(out, attribute)
			continue
		}
		had := len(r.Values[0])
		switch r.Values[0] = slices.DeleteFunc(r.Values[0], unfit); len(r.Values[0]) {
		case had:
		case 0:
			continue
		default:
			if attribute.FullBytes, err = asn1.Marshal(r); err != nil {
				return nil, err
			}
		}
		out = append(out, attribute)
	}
	return out, nil
}
