package pgp

import (
	"bytes"
	"cmp"
	"crypto/dsa" //nolint:staticcheck // the deprecated type is needed only to reject oversized keys
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/client/savedtext"
)

// MaxKey is the size limit of an encoded key, in bytes.
const MaxKey = 256 << 10

// Limits that keep a crafted key from using the CPU for minutes.
const (
	maxKeyBits        = 8192             // size of an RSA, DSA or ElGamal key
	maxSubgroupBits   = 256              // size of a DSA key's q (FIPS 186-4, section 4.2)
	maxSelfSignatures = 200              // signatures that must be verified; certifications by other keys are not
	maxListTime       = 10 * time.Second // time to check all keys of one request
)

// Key is a public key that can encrypt.
type Key struct {
	entity  *openpgp.Entity
	binary  []byte
	checked time.Time // when Parse found the key valid
}

var (
	errNotKey  = errors.New("it is not an OpenPGP public key: export one with 'gpg --export NAME'")
	errPrivate = errors.New("it is a private key: export the public key with 'gpg --export NAME'")
	errSeveral = errors.New("it contains several keys: export one with 'gpg --export FINGERPRINT'")
)

// Parse reads one public key that is binary, in ASCII armor, or either of these in base64. Errors
// name the cause and never quote the input.
func Parse(data []byte) (*Key, error) {
	if len(data) > MaxKey {
		return nil, fmt.Errorf("it is longer than %d KiB: export it with 'gpg --export --export-options export-minimal NAME'", MaxKey>>10)
	}
	binary, err := decode(data, false)
	if err != nil {
		return nil, err
	}
	k, err := parseBinary(binary)
	if err != nil && !errors.Is(err, errPrivate) {
		err = cmp.Or(checkVersion5(binary), err)
	}
	return k, err
}

func parseBinary(binary []byte) (*Key, error) {
	if err := checkPackets(binary); err != nil {
		return nil, err
	}
	entity, err := openpgp.ReadEntity(packet.NewReader(bytes.NewReader(binary)))
	if err != nil {
		return nil, errors.New("it is damaged, has no user ID, or uses an unsupported algorithm")
	}
	k := &Key{entity, binary, time.Now()}
	if _, err := k.Encrypt([]byte("trial")); err != nil {
		return nil, fmt.Errorf("key %s cannot encrypt: it is expired, revoked, dated in the future, or only for signing", k.Fingerprint())
	}
	return k, nil
}

// checkVersion5 returns an error if a key has a packet of version 5, which is LibrePGP's and which
// the library does not read. Skipping such a subkey would encrypt to a weaker one than its holder chose.
func checkVersion5(binary []byte) error {
	const secretKey, publicKey, secretSubkey, publicSubkey = 5, 6, 7, 14 // RFC 9580, section 5
	const which = "of version 5 (LibrePGP), which GnuPG uses for Ed448, Cv448 and Kyber and which is not supported: "
	for r := packet.NewOpaqueReader(bytes.NewReader(binary)); ; {
		p, err := r.Next()
		switch {
		case err != nil:
			return nil
		case !bytes.HasPrefix(p.Contents, []byte{5}):
		case p.Tag == secretKey || p.Tag == secretSubkey:
			return errPrivate
		case p.Tag == publicKey:
			return errors.New("it is a key " + which + "use a key with RSA, Curve25519 or a NIST curve")
		case p.Tag == publicSubkey:
			return errors.New("it has a subkey " + which + "export only another encryption subkey, with: gpg --export 'SUBKEY-FINGERPRINT!'")
		}
	}
}

const armorStart = "-----BEGIN PGP"

// Decode removes armor and base64 from an exported key, which may be private. The result may alias data.
func Decode(data []byte) ([]byte, error) { return decode(data, true) }

func decode(data []byte, allowPrivate bool) ([]byte, error) {
	decoded, err := savedtext.Decode(data)
	if err != nil || !utf8.Valid(decoded) {
		return data, nil // binary
	}
	text := strings.Trim(strings.TrimSpace(savedtext.Plain(string(savedtext.Pasted(decoded)))), `"'`)
	hasPrivateKey := strings.Contains(text, "PRIVATE KEY")
	text = string(savedtext.WithoutCommentedBlocks([]byte(text)))
	switch blocks := strings.Count(text, armorStart); {
	case text == "":
		return nil, errors.New("it is empty: 'gpg --export NAME' writes nothing if it finds no such key")
	case strings.HasPrefix(text, "keybase:"):
		return nil, errors.New("provide the public key itself, because Keybase names aren't supported")
	case hasPrivateKey && !allowPrivate:
		return nil, errPrivate
	case strings.Contains(text, "-----BEGIN PGP MESSAGE") && blocks == 1, IsMessage(text):
		return nil, errors.New("it is an encrypted message, not an OpenPGP public key: export one with 'gpg --export NAME'")
	case strings.HasPrefix(text, "ssh-"), blocks == 0 && strings.Contains(text, "-----BEGIN "):
		return nil, errors.New("it is an SSH or PEM key or a certificate, not an OpenPGP public key: export one with 'gpg --export NAME'")
	case blocks > 1:
		return nil, errSeveral
	case blocks == 1:
		return unarmor(text[strings.Index(text, armorStart):])
	}
	inner, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(text), ""), "="))
	if err != nil {
		return nil, errNotKey
	}
	return decode(inner, allowPrivate)
}

func unarmor(text string) ([]byte, error) {
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	block, err := armor.Decode(strings.NewReader(strings.Join(lines, "\n")))
	if err != nil && strings.Contains(text, "-----END PGP") {
		return nil, errors.New("its ASCII armor has lost its line breaks or the empty line after the header: give the key as 'gpg --export --armor NAME' wrote it, or in base64")
	} else if err != nil {
		return nil, errNotKey
	}
	binary, err := io.ReadAll(block.Body)
	if err != nil {
		return nil, errors.New("its ASCII armor is damaged: export the key again")
	}
	return binary, nil
}

// checkPackets requires exactly one primary key, no private key and no oversized key. It verifies
// no signature, so it is fast for any input.
func checkPackets(binary []byte) error {
	var primary *packet.PublicKey
	primaries, signatures := 0, 0
	for r := packet.NewReader(bytes.NewReader(binary)); ; {
		p, err := r.Next()
		if err == io.EOF && primaries == 1 {
			return nil
		}
		if err != nil {
			return errNotKey
		}
		switch p := p.(type) {
		case *packet.PrivateKey:
			return errPrivate
		case *packet.PublicKey:
			if bits, _ := p.BitLength(); bits > maxKeyBits {
				return fmt.Errorf("it has more than %d bits", maxKeyBits)
			}
			if k, ok := p.PublicKey.(*dsa.PublicKey); ok && k.Q.BitLen() > maxSubgroupBits {
				return fmt.Errorf("its DSA parameters are too large: the subgroup may have %d bits", maxSubgroupBits)
			}
			if !p.IsSubkey {
				primary, primaries = p, primaries+1
			}
		case *packet.Signature:
			certifies := p.SigType >= packet.SigTypeGenericCert && p.SigType <= packet.SigTypePositiveCert
			if !certifies || primary == nil || p.CheckKeyIdOrFingerprint(primary) {
				signatures++
			}
			if signatures > maxSelfSignatures {
				return fmt.Errorf("it has more than %d self-signatures: export it with 'gpg --export --export-options export-minimal NAME'", maxSelfSignatures)
			}
		}
		if primaries > 1 {
			return errSeveral
		}
	}
}

// ParseList reads one key for each of n shares. An empty list is valid and means no encryption.
func ParseList(texts []string, n int) (keys []*Key, err error) {
	if len(texts) != 0 && len(texts) != n {
		return nil, fmt.Errorf("%d PGP keys for %d shares: give one key for each share", len(texts), n)
	}
	began := time.Now()
	for i, text := range texts {
		if time.Since(began) > maxListTime {
			return nil, fmt.Errorf("the PGP keys take more than %v to check: use fewer or smaller keys", maxListTime)
		}
		k, err := Parse([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("PGP key %d: %w", i+1, err)
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// Fingerprint returns the primary key's fingerprint in lower-case hex.
func (k *Key) Fingerprint() string { return hex.EncodeToString(k.entity.PrimaryKey.Fingerprint) }

// Base64 returns the key in the form that Vault's API takes.
func (k *Key) Base64() string { return base64.StdEncoding.EncodeToString(k.binary) }

// Encrypt returns a binary OpenPGP message. It also works if the key has expired since Parse.
func (k *Key) Encrypt(secret []byte) ([]byte, error) {
	var out bytes.Buffer
	config := &packet.Config{DefaultCipher: packet.CipherAES256, Time: func() time.Time { return k.checked }}
	w, err := openpgp.Encrypt(&out, []*openpgp.Entity{k.entity}, nil, &openpgp.FileHints{IsBinary: true}, config)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(secret)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
