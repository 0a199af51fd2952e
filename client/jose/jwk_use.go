package jose

import (
	"fmt"
	"slices"
)

// checkConsistent checks that the members "use", "key_ops" and "alg" agree with each other and with
// the key's type and curve. It fails with ErrJWK or ErrUnsupportedKey. All three members are
// optional, except that an AKP key needs its alg. Without them, the caller of ParseJWK decides the
// key's purpose.
func (p *Params) checkConsistent() error {
	switch p.KTY {
	case KtyEC, KtyRSA, KtyOKP, KtyOct:
	case KtyAKP:
		if p.Alg == "" {
			return unsupportedKey("an AKP key needs an alg")
		}
	default:
		return unsupportedKey("its kty is not supported")
	}
	signs, encrypts := Alg(p.Alg).Known(), KeyAlg(p.Alg).kty() != "" || Enc(p.Alg).Known()
	switch {
	case p.Alg != "" && !signs && !encrypts:
		return unsupportedKey("its alg is not supported")
	case signs && Alg(p.Alg).checkKeyType(p.KTY, p.Crv) != nil, encrypts && !encryptsWith(p.Alg, p.KTY):
		return badJWK("its alg doesn't match its kty and crv")
	case signs && p.Use != "" && p.Use != "sig", encrypts && p.Use != "" && p.Use != "enc":
		return badJWK("its use contradicts its alg")
	}
	return p.checkKeyOps(signs, encrypts)
}

// checkKeyOps rejects "key_ops" that contradict the key's "use" or "alg". It ignores unknown
// operations (RFC 7517, section 4.3).
func (p *Params) checkKeyOps(signs, encrypts bool) error {
	for _, op := range p.KeyOps {
		signing := op == "sign" || op == "verify"
		encrypting := slices.Contains([]string{"encrypt", "decrypt", "wrapKey", "unwrapKey", "deriveKey", "deriveBits"}, op)
		if signing && (p.Use == "enc" || encrypts) || encrypting && (p.Use == "sig" || signs) {
			return badJWK("its key_ops contradict its use or alg")
		}
	}
	return nil
}

func encryptsWith(alg, kty string) bool {
	if Enc(alg).Known() { // alg is a content encryption algorithm, which only a symmetric key may name
		return kty == KtyOct
	}
	return KeyAlg(alg).kty() == kty
}

// CheckVerify returns ErrKeyUse unless the key's parameters permit verifying signatures made with
// alg. A key with no "alg" member is accepted for every compatible algorithm, so the caller must
// bind such a key to a single algorithm.
func (p *Params) CheckVerify(alg Alg) error {
	if err := alg.checkKeyType(p.KTY, p.Crv); err != nil {
		return err
	}
	return p.check("sig", string(alg), "verify")
}

// CheckEncrypt returns ErrKeyUse unless the key permits encryption with alg.
func (p *Params) CheckEncrypt(alg KeyAlg) error {
	return p.checkCrypt(alg, "encrypt", "wrapKey", "deriveKey", "deriveBits")
}

// CheckDecrypt is like CheckEncrypt for decryption. With direct encryption (Dir), the key's "alg"
// member may also name the content encryption algorithm, enc.
func (p *Params) CheckDecrypt(alg KeyAlg, enc Enc) error {
	if alg == Dir && p.Alg == string(enc) {
		alg = KeyAlg(p.Alg)
		return p.check("enc", string(alg), "decrypt")
	}
	return p.checkCrypt(alg, "decrypt", "unwrapKey", "deriveKey", "deriveBits")
}

func (p *Params) checkCrypt(alg KeyAlg, ops ...string) error {
	if kty := alg.kty(); kty == "" || kty != p.KTY {
		return fmt.Errorf("%w: alg %s can't be used with a %s key", ErrKeyUse, string(alg), p.KTY)
	}
	return p.check("enc", string(alg), ops...)
}

func (p *Params) check(use, alg string, ops ...string) error {
	switch {
	case p.Alg != "" && p.Alg != alg:
		return fmt.Errorf("%w: it is restricted to another alg", ErrKeyUse)
	case p.Use != "" && p.Use != use:
		return fmt.Errorf("%w: its use is not %s", ErrKeyUse, use)
	case p.KeyOps != nil && !slices.ContainsFunc(p.KeyOps, func(op string) bool { return slices.Contains(ops, op) }):
		return fmt.Errorf("%w: its key_ops field doesn't include %s", ErrKeyUse, ops[0])
	}
	return nil
}
