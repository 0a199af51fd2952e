package transit

import (
	"cmp"
	"fmt"

	"github.com/signet-kms/signet/client/algname"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// SignOptions holds the unparsed options of a sign or verify request.
type SignOptions struct {
	Hash       string // hash algorithm; "" means sha2-256
	Prehashed  bool
	Padding    string // RSA padding: "pss" (the default) or "pkcs1v15"
	Marshaling string // signature format: "asn1" (the default) or "jws"
	Salt       string // PSS salt length: "auto" (the default), "hash", "empty" or a number of bytes

	AuditClaims []string // Sign only: the input is an unsigned JWT, and its record shows these claims
}

const zeroSalt = "salt_length=0 means auto, as in Vault, not an empty salt; to verify that the salt is empty, use salt_length=empty"

// parse converts o to keyring options for key k. Its errors use Vault's wording.
func (o *SignOptions) parse(c *node.Call, k *keystate.Key) (keyring.Options, error) {
	var out keyring.Options
	var err error
	if out.Hash, err = keyring.ParseHash(o.Hash); err != nil {
		return out, err
	}
	if out.Salt, err = keyring.ParseSalt(o.Salt); err != nil {
		return out, err
	}
	out.Prehashed = o.Prehashed
	switch o.Padding {
	case "", "pss":
	case "pkcs1v15":
		out.PKCS1v15 = true
	default:
		return out, errs.InField("signature_algorithm", errs.Errorf(errs.BadRequest,
			"unsupported signature algorithm %s; signature_algorithm is the padding of RSA: %s",
			stateerr.Quote(o.Padding), algname.Advice(o.Padding, []string{wire.PaddingPSS, wire.PaddingPKCS1v15})))
	}
	switch o.Marshaling {
	case "", "asn1":
	case "jws":
		out.JWS = true
	default:
		return out, errs.InField("marshaling_algorithm", errs.Errorf(errs.BadRequest,
			"invalid marshaling type %s; %s",
			stateerr.Quote(o.Marshaling), algname.Advice(o.Marshaling, []string{wire.MarshalingASN1, wire.MarshalingJWS})))
	}
	if out.Salt == keyring.SaltAuto && o.Salt != "" && o.Salt != "auto" && k.Type.RSA() && !out.PKCS1v15 {
		c.Warn(zeroSalt)
	}
	warnOfSignOptions(c, k.Type, out)
	return out, nil
}

// Sign signs each item's input. It requires the update capability. If batch is false, a failed item
// fails the call. If batch is true, each item's error is reported in its Result.
//
// Errors: errs.KeyNotFound, errs.KeyTypeUnsupported, errs.BadRequest, errs.VersionTooNew,
// errs.VersionTooOld, errs.ApprovalRequired.
func (s *Service) Sign(c *node.Call, ref KeyRef, opts SignOptions, items []Item, batch bool) ([]Result, error) {
	var o keyring.Options
	var t keyOperation
	t = keyOperation{
		claims: opts.AuditClaims,
		op:     node.Operation{Name: "transit/sign", Need: policy.Update, Action: pass.Sign}, ref: ref, items: items, batch: batch,
		notFound:  "signing key not found",
		hashKinds: [2]string{gate.HashSigned, gate.HashSignature},
		check: func(k *keystate.Key) (err error) {
			if !k.Type.Signs() {
				return fmt.Errorf("%w; any key can make an HMAC", wrongType(k.Type, "signing", keystate.KeyType.Signs))
			}
			if o, err = opts.parse(c, k); err != nil {
				return err
			}
			return cmp.Or(blamePrehashed(k.Type, o, o.CheckSign(k.Type)), opts.checkAuditClaims(k, batch))
		},
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			input, err := it.checkedInput("input", "sign")
			if err = cmp.Or(err, checkContext(k, it.Context)); err != nil {
				return r, audited, err
			}
			audited[0] = input
			warnOfContext(c, k, it.Context)
			v, err := it.producingVersion(c, k, "signing")
			if err != nil {
				return r, audited, err
			}
			if err := s.checkApproval(c, t.admission, k, v, o, input); err != nil {
				return r, audited, checkDigest(c, o, input, err)
			}
			sig, public, err := signWith(u, k, v, o, it)
			if err = checkDigest(c, o, input, err); err != nil {
				return r, audited, err
			}
			audited[1] = sig
			return Result{Text: formatResult(v.Number, sig, o.JWS), Public: public, Version: v.Number}, audited, nil
		},
	}
	return s.run(c, &t)
}

// signWith signs with v or, if k is derived, with the key for the item's context. Only then does it
// return a public key.
func signWith(u *keyring.Use, k *keystate.Key, v *keystate.KeyVersion, o keyring.Options, it *Item) (sig, public []byte, err error) {
	if !k.Derived {
		sig, err = u.Sign(v, o, it.Input.Bytes)
		return sig, nil, err
	}
	if err := checkPrivate(v, "derivation"); err != nil {
		return nil, nil, err
	}
	return u.Derive(it.Context.Bytes, false).Sign(v, o, it.Input.Bytes)
}
