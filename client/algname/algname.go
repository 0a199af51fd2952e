// Package algname recognises the names that JOSE, OpenSSL, OpenSSH and Java have for key types, hashes,
// paddings and signature formats. The server and the command line refuse such a name, and use this
// package to say which of theirs it stands for.
package algname

import (
	"slices"
	"strings"
)

// synonyms maps a folded foreign name to our names for it. A JWS algorithm stands for a key type, a
// hash and a padding.
var synonyms = map[string]string{
	"es256": "ecdsa-p256 sha2-256", "es384": "ecdsa-p384 sha2-384", "es512": "ecdsa-p521 sha2-512",
	"rs256": "rsa-2048 rsa-3072 rsa-4096 sha2-256 pkcs1v15", "ps256": "rsa-2048 rsa-3072 rsa-4096 sha2-256 pss",
	"rs384": "rsa-2048 rsa-3072 rsa-4096 sha2-384 pkcs1v15", "ps384": "rsa-2048 rsa-3072 rsa-4096 sha2-384 pss",
	"rs512": "rsa-2048 rsa-3072 rsa-4096 sha2-512 pkcs1v15", "ps512": "rsa-2048 rsa-3072 rsa-4096 sha2-512 pss",
	"hs256": "hmac sha2-256", "hs384": "hmac sha2-384", "hs512": "hmac sha2-512",
	"hmacsha256": "hmac sha2-256", "hmacsha384": "hmac sha2-384", "hmacsha512": "hmac sha2-512",

	"p256": "ecdsa-p256", "prime256v1": "ecdsa-p256", "secp256r1": "ecdsa-p256", "nistp256": "ecdsa-p256", "ecp256": "ecdsa-p256", "ecdsa256": "ecdsa-p256",
	"p384": "ecdsa-p384", "secp384r1": "ecdsa-p384", "nistp384": "ecdsa-p384", "ecp384": "ecdsa-p384", "ecdsa384": "ecdsa-p384",
	"p521": "ecdsa-p521", "secp521r1": "ecdsa-p521", "nistp521": "ecdsa-p521", "ecp521": "ecdsa-p521", "ecdsa521": "ecdsa-p521", "ecdsap512": "ecdsa-p521",
	"ec": "ecdsa-p256 ecdsa-p384 ecdsa-p521", "ecdsa": "ecdsa-p256 ecdsa-p384 ecdsa-p521", "eddsa": "ed25519", "sshed25519": "ed25519",
	"rsa": "rsa-2048 rsa-3072 rsa-4096", "mldsa": "ml-dsa-44 ml-dsa-65 ml-dsa-87",
	"aes": "aes256-gcm96 aes128-gcm96", "aesgcm": "aes256-gcm96 aes128-gcm96",
	"aes256": "aes256-gcm96", "aes256gcm": "aes256-gcm96", "a256gcm": "aes256-gcm96",
	"aes128": "aes128-gcm96", "aes128gcm": "aes128-gcm96", "a128gcm": "aes128-gcm96",
	"chacha20": "chacha20-poly1305", "xchacha20": "xchacha20-poly1305",

	"sha224": "sha2-224", "sha256": "sha2-256", "sha384": "sha2-384", "sha512": "sha2-512",
	"sha2224": "SHA224", "sha2256": "SHA256", "sha2384": "SHA384", "sha2512": "SHA512",

	"pkcs1": "pkcs1v15", "pkcs115": "pkcs1v15", "rsassapkcs1v15": "pkcs1v15", "rsapss": "pss", "rsassapss": "pss",
	"der": "asn1", "raw": "jws", "p1363": "jws", "ieeep1363": "jws", "jose": "jws", "jwt": "jws",
}

// lacking holds the folded names of Vault's key types, and of well-known curves, that Signet does not have.
const lacking = "aes128cmac aes192cmac aes256cmac aes128cbc aes256cbc managedkey hybrid slhdsa secp256k1 es256k ed448 x25519"

// Advice says what to write in place of word, which is none of choices. It ignores case, punctuation
// and invisible characters, and lists all choices for a word that it does not recognise.
func Advice(word string, choices []string) string {
	folded := fold(word)
	meant := slices.DeleteFunc(slices.Clone(choices), func(choice string) bool {
		return fold(choice) != folded && !slices.Contains(strings.Fields(synonyms[folded]), choice)
	})
	switch {
	case len(meant) != 0:
		return "Signet calls that " + strings.Join(meant, " or ")
	case slices.Contains(strings.Fields(lacking), folded):
		return "Signet doesn't support that algorithm; use one of " + strings.Join(choices, ", ")
	}
	return "use one of " + strings.Join(choices, ", ")
}

// fold returns the ASCII letters and digits of s, in lower case.
func fold(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, strings.ToLower(s))
}
