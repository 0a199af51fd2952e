package transit

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/rawjson"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Limits of SignOptions.AuditClaims, with which a record of ordinary text stays below audit.MaxRecord.
const (
	maxAuditClaims = 8
	maxClaimName   = 128
	// A longer value is recorded as a keyed hash. The claim kubernetes.io must fit, and can have about 1,100 bytes.
	maxClaimValue = 2048
)

// hashClaim is the label of the keyed hash of a claim that is not recorded in clear.
const hashClaim = "claim of transit/sign"

func (o *SignOptions) checkAuditClaims(k *keystate.Key, batch bool) error {
	tooLong := func(name string) bool { return len(name) > maxClaimName }
	switch {
	case len(o.AuditClaims) == 0:
		return nil
	case batch || o.Prehashed || k.Derived:
		return errs.InField("audit_claims",
			errs.Errorf(errs.BadRequest, "audit_claims cannot be used with batch_input, prehashed or a derived key"))
	case len(o.AuditClaims) > maxAuditClaims || slices.ContainsFunc(o.AuditClaims, tooLong):
		return errs.InField("audit_claims", errs.Errorf(errs.BadRequest,
			"audit_claims takes at most %d names of %d bytes", maxAuditClaims, maxClaimName))
	}
	return nil
}

// recordClaims copies the named claims into the audit record. The input must be the signing input of a JWT
// (RFC 7515, section 5.1). They come from the signed bytes, so a caller cannot misstate them.
func (r *keyRequest) recordClaims(input []byte, names []string) error {
	if len(names) == 0 {
		return nil
	}

	claims := parseClaims(input)
	if claims == nil {
		return errs.InField("input", errs.Errorf(errs.BadRequest,
			"with audit_claims the input must be a JWT of at most %d KiB without its signature: two parts in "+
				"base64url with a dot between them, the second a JSON object",
			jose.MaxToken>>10))
	}

	record := &r.admission.Record
	for _, name := range names {
		value, found := claims[name]
		if !found {
			continue
		}
		delete(claims, name) // names may repeat
		text, isString := rawjson.Text(value)
		if !isString {
			text = string(value)
		}
		if len(text) > maxClaimValue || strings.HasPrefix(text, audit.HashPrefix) {
			text = r.hash(hashClaim, value)
		}
		if name == "jti" {
			record.JTI = text
		} else {
			record.Claims = append(record.Claims, audit.Claim{Name: name, Value: text})
		}
	}
	return nil
}

// parseClaims returns the claims in the signing input of a JWT, or nil if input is something else.
func parseClaims(input []byte) map[string]jsontext.Value {
	if len(input) > jose.MaxToken {
		return nil
	}
	_, segment, _ := bytes.Cut(input, []byte("."))
	payload, err := base64.RawURLEncoding.AppendDecode(nil, segment)
	if err != nil {
		return nil
	}

	// The decoder rejects a repeated name, of which a verifier might take the other value.
	var claims map[string]jsontext.Value
	if err := json.Unmarshal(payload, &claims); err != nil {
		return nil
	}
	return claims
}
