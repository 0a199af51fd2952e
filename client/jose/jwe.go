package jose

// KeyAlg is the case-sensitive name of a JWE key management algorithm.
type KeyAlg string

// Key management algorithms that the server accepts and produces (RFC 7518, section 4.1).
const (
	ECDHES       KeyAlg = "ECDH-ES"
	ECDHESA256KW KeyAlg = "ECDH-ES+A256KW"
	RSAOAEP256   KeyAlg = "RSA-OAEP-256"
	Dir          KeyAlg = "dir"
)

// Opt-in key management algorithms. To accept one, pass it to ParseEncryptedAllowing. RSA1_5 and
// PBES2 are never supported.
const (
	RSAOAEP      KeyAlg = "RSA-OAEP"
	ECDHESA128KW KeyAlg = "ECDH-ES+A128KW"
	ECDHESA192KW KeyAlg = "ECDH-ES+A192KW"
	A128KW       KeyAlg = "A128KW"
	A192KW       KeyAlg = "A192KW"
	A256KW       KeyAlg = "A256KW"
	A128GCMKW    KeyAlg = "A128GCMKW"
	A192GCMKW    KeyAlg = "A192GCMKW"
	A256GCMKW    KeyAlg = "A256GCMKW"
)

// Enc is the case-sensitive name of a content encryption algorithm.
type Enc string

// Content encryption algorithms (RFC 7518, section 5.1). The server allows the first three.
const (
	A128GCM      Enc = "A128GCM"
	A256GCM      Enc = "A256GCM"
	A256CBCHS512 Enc = "A256CBC-HS512"
	A192GCM      Enc = "A192GCM"
	A128CBCHS256 Enc = "A128CBC-HS256"
	A192CBCHS384 Enc = "A192CBC-HS384"
)

// Allowed is an allow-list of JWE algorithms.
type Allowed struct {
	Algs []KeyAlg
	Encs []Enc
}

// ServerAllowed returns the algorithms that the server accepts and produces.
func ServerAllowed() Allowed {
	return Allowed{Algs: []KeyAlg{ECDHES, ECDHESA256KW, RSAOAEP256, Dir}, Encs: []Enc{A128GCM, A256GCM, A256CBCHS512}}
}

// kty returns the algorithm's key type, or "" if the algorithm is unknown.
func (a KeyAlg) kty() string {
	switch a {
	case ECDHES, ECDHESA128KW, ECDHESA192KW, ECDHESA256KW:
		return KtyEC
	case RSAOAEP, RSAOAEP256:
		return KtyRSA
	case Dir, A128KW, A192KW, A256KW, A128GCMKW, A192GCMKW, A256GCMKW:
		return KtyOct
	}
	return ""
}

func (a KeyAlg) gcmWrap() bool { return a == A128GCMKW || a == A192GCMKW || a == A256GCMKW }

// keyLen returns the length in bytes of the JWE encrypted key for a content key of cek bytes. It
// returns -1 for RSA, where the length depends on the modulus.
func (a KeyAlg) keyLen(cek int) int {
	switch {
	case a == Dir || a == ECDHES:
		return 0 // these algorithms send no encrypted key (RFC 7516, section 5.2, step 10)
	case a.gcmWrap():
		return cek
	case a == RSAOAEP || a == RSAOAEP256:
		return -1
	}
	return cek + 8 // AES key wrap makes the content encryption key 8 bytes longer (RFC 3394, section 2.2.1)
}

// Known reports whether e is a supported content encryption algorithm.
func (e Enc) Known() bool { return e.KeySize() != 0 }

// KeySize returns the content key length in bytes, or 0 if e is unknown.
func (e Enc) KeySize() int {
	switch e {
	case A128GCM:
		return 16
	case A192GCM:
		return 24
	case A256GCM, A128CBCHS256:
		return 32
	case A192CBCHS384:
		return 48
	case A256CBCHS512:
		return 64
	}
	return 0
}

// GCM reports whether e is AES-GCM.
func (e Enc) GCM() bool { return e == A128GCM || e == A192GCM || e == A256GCM }

// ivSize returns the IV length in bytes: 12 for GCM (RFC 7518, section 5.3) and 16 for CBC.
func (e Enc) ivSize() int {
	if e.GCM() {
		return 12
	}
	return 16
}

// tagSize returns the authentication tag's length in bytes: 16 for GCM, and half the key size for
// CBC (RFC 7518, section 5.2.2.1).
func (e Enc) tagSize() int {
	if e.GCM() {
		return 16
	}
	return e.KeySize() / 2
}
