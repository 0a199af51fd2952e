package transit

import (
	"encoding/base64"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/stored"
)

// appendType appends the member "type", and "parameter_set" if the type has one.
func (k KeyInfo) appendType(b []byte) []byte {
	b = appendQuoted(append(b, `,"type":`...), k.VaultType())
	if set := k.Type.ParameterSet(); set != "" {
		b = appendQuoted(append(b, `,"parameter_set":`...), set)
	}
	return b
}

// appendVersions appends the members of the JSON object "keys". It also reports whether any version
// needs an entry in "version_states", which can save the caller a second loop.
func (k KeyInfo) appendVersions(b []byte) (_ []byte, hasStates bool) {
	asymmetric, name := k.Type.Asymmetric(), ""
	if asymmetric {
		name = versionName(string(k.Type))
	}
	for i, v := range k.Versions {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, '"')
		b = append(strconv.AppendUint(b, uint64(v.Number), 10), `":`...)
		if !asymmetric {
			b = strconv.AppendInt(b, time.Unix(0, v.Created).Unix(), 10)
			hasStates = hasStates || k.SymmetricState(i) != ""
			continue
		}
		b = appendQuoted(append(b, `{"name":`...), name)
		if !k.summary {
			b = appendPublic(append(b, `,"public_key":`...), string(k.Type), v.Public)
			b = appendQuoted(append(b, `,"certificate_chain":`...), chainPEM(v.Certificates))
		}
		b = append(b, `,"creation_time":"`...)
		b = time.Unix(0, v.Created).UTC().AppendFormat(b, time.RFC3339Nano)
		b = appendQuoted(append(b, `","kid":`...), v.KID)
		b = appendQuoted(append(b, `,"state":`...), string(v.State))
		if v.Imported && v.PublicOnly() {
			b = append(b, `,"public_only":true`...)
		}
		b = append(b, '}')
	}
	return b, hasStates
}

func (k KeyInfo) appendStates(b []byte) []byte {
	b = append(b, `,"version_states":{`...)
	first := true
	for i, v := range k.Versions {
		state := k.SymmetricState(i)
		if state == "" {
			continue
		}
		if !first {
			b = append(b, ',')
		}
		first = false
		b = strconv.AppendUint(append(b, '"'), uint64(v.Number), 10)
		b = appendQuoted(append(b, `":`...), state)
	}
	return append(b, '}')
}

// appendVersionInfo appends the member "version_info"; see wire.KeyVersionInfo.
func (k KeyInfo) appendVersionInfo(b []byte) []byte {
	b = append(b, `,"version_info":{`...)
	for i, v := range k.Versions {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendUint(append(b, '"'), uint64(v.Number), 10)
		b = appendQuoted(append(b, `":{"state":`...), string(v.State))
		if v.IsLost() {
			b = append(b, `,"lost":true`...)
		}
		if v.Type.ShortNonce() && !k.Convergent {
			b = strconv.AppendUint(append(b, `,"encryptions":`...), v.Encryptions, 10)
			b = strconv.AppendUint(append(b, `,"encryption_limit":`...), stored.MaxEncryptions, 10)
		}
		b = append(b, '}')
	}
	return append(b, '}')
}

// appendPublic appends a public key as a JSON string in Vault's format: SPKI in PEM, or for
// Ed25519 and ML-DSA the bare key in base64.
func appendPublic(b []byte, typ string, spki []byte) []byte {
	if len(spki) == 0 { // a derived key has a public key only for a context
		return append(b, `""`...)
	}
	b = append(b, '"')
	if bare := BarePublicKey(typ, spki); bare != "" {
		return append(append(b, bare...), '"')
	}
	const line = 48 // 48 bytes make 64 base64 characters, the length of a PEM line (RFC 7468, section 2)
	b = append(b, `-----BEGIN PUBLIC KEY-----\n`...)
	for ; len(spki) > 0; spki = spki[min(line, len(spki)):] {
		b = base64.StdEncoding.AppendEncode(b, spki[:min(line, len(spki))])
		b = append(b, `\n`...)
	}
	return append(b, `-----END PUBLIC KEY-----\n"`...)
}

func versionName(typ string) string {
	switch typ {
	case wire.KeyECDSAP256:
		return "P-256"
	case wire.KeyECDSAP384:
		return "P-384"
	case wire.KeyECDSAP521:
		return "P-521"
	}
	return typ
}
