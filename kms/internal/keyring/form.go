package keyring

import (
	"bytes"
	"crypto/x509"
)

// Mistaken describes bytes that should be random, such as a symmetric key or a digest, but are text or
// an encoded key. It returns what they are and the remedy, or "" and "". Neither quotes the bytes.
//
// Sixteen random bytes are taken for text with a probability of 2^-22, and 32 with one of 2^-44.
func Mistaken(raw []byte) (what, remedy string) {
	text := bytes.TrimSpace(raw)
	only := func(b []byte, alphabet string) bool { return len(bytes.TrimLeft(b, alphabet)) == 0 }
	const hexDigits = "0123456789abcdefABCDEF"
	isDER := len(raw) > 32 && raw[0] == 0x30 // spares nearly every digest the parsers
	switch unpadded := bytes.TrimRight(text, "="); {
	case len(text) < 16:
		return "", ""
	case isDER && (wholePKCS8(raw) || isTraditionalKey(raw)):
		return "a private key in DER", "set the type to that of the key"
	case isDER && isPublicKey(raw):
		return "a public key in DER", "import it in PEM as public_key, with the type of the key"
	case bytes.ContainsFunc(text, func(r rune) bool { return r > '~' || r < ' ' && r != '\n' && r != '\r' && r != '\t' }):
		return "", ""
	case bytes.Contains(text, []byte("-----BEGIN ")):
		return "PEM text", "set the type to that of the key, and convert it to PKCS #8 in DER"
	case only(bytes.TrimPrefix(text, []byte("0x")), hexDigits):
		return "hex digits", "decode them first, as with 'xxd -r -p'"
	case len(unpadded)%4 != 1 && only(unpadded, hexDigits+"ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ+/-_"):
		return "base64 characters", "decode them first, as with 'base64 -d'"
	}
	return PlainText, "use the raw bytes"
}

// PlainText is how Mistaken describes text that is in no encoding, such as a passphrase.
const PlainText = "printable text"

// isTraditionalKey reports whether der is a private key in SEC 1 or PKCS #1.
func isTraditionalKey(der []byte) bool {
	if _, err := x509.ParseECPrivateKey(der); err == nil {
		return true
	}
	_, err := x509.ParsePKCS1PrivateKey(der)
	return err == nil
}

func isPublicKey(der []byte) bool {
	_, err := x509.ParsePKIXPublicKey(der)
	return err == nil
}

// mistakenSuffix returns the end of an error message for raw, or "" if Mistaken does not recognise it.
func mistakenSuffix(raw []byte) string {
	if what, remedy := Mistaken(raw); what != "" {
		return "; the bytes are " + what + ": " + remedy
	}
	return ""
}
