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
	switch {
	case len(o.AuditClaims) == 0:
		return nil
	case batch || o.Prehashed || k.Derived:
		return errs.InField("audit_claims",
			errs.Errorf(errs.BadRequest, "audit_claims cannot be used with batch_input, prehashed or a derived key"))
	case len(o.AuditClaims) > maxAuditClaims || slices.ContainsFunc(o.AuditClaims, func(name string) bool { return len(name) > maxClaimName }):
		return errs.InField("audit_claims", errs.Errorf(errs.BadRequest,
			"audit_claims takes at most %d names of %d bytes", maxAuditClaims, maxClaimName))
	}
	return nil
}

// recordClaims copies the named claims into r from the item's input, which must be the signing input of a JWT
// (RFC 7515, section 5.1). They come from the signed bytes, so a caller cannot misstate them.
func (s *Service) recordClaims(r *audit.Record, keyID string, it *Item, names []string) error {
	input, err := it.checkedInput("input", "sign")
	if err != nil {
		return err
	}
	var claims map[string]jsontext.Value
	_, segment, _ := bytes.Cut(input, []byte("."))
	if len(input) <= jose.MaxToken {
		// The decoder refuses a repeated name, of which a verifier might take the other value.
		if payload, err := base64.RawURLEncoding.AppendDecode(nil, segment); err != nil || json.Unmarshal(payload, &claims) != nil {
			claims = nil
		}
	}
	if claims == nil {
		return errs.InField("input", errs.Errorf(errs.BadRequest,
			"with audit_claims the input must be a JWT of at most %d KiB without its signature: two parts in base64url with a dot between them, the second a JSON object",
			jose.MaxToken>>10))
	}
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
			text = s.node.Hash(hashClaim, keyID, value)
		}
		if name == "jti" {
			r.JTI = text
		} else {
			r.Claims = append(r.Claims, audit.Claim{Name: name, Value: text})
		}
	}
	return nil
}
