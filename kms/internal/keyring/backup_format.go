package keyring

import (
	"bytes"
	"math"
	"strconv"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// vaultBackup is the JSON inside a key backup of Vault or OpenBao. Unknown members are ignored.
type vaultBackup struct {
	Policy  *vaultPolicy `json:"policy"`
	Archive struct {
		Keys []*vaultEntry `json:"keys"` // the element at index 0 is version Policy.ArchiveMin
	} `json:"archived_keys"`
}

// vaultPolicy holds a key's settings, and its versions from MinDecryption on.
type vaultPolicy struct {
	Name              string                 `json:"name"`
	Type              int                    `json:"type"`
	KeySize           int                    `json:"key_size"`
	Keys              map[string]*vaultEntry `json:"keys"`
	Derived           bool                   `json:"derived"`
	KDF               int                    `json:"kdf"`
	Convergent        bool                   `json:"convergent_encryption"`
	ConvergentVersion int                    `json:"convergent_version"`
	Latest            uint32                 `json:"latest_version"`
	MinAvailable      uint32                 `json:"min_available_version"` // 0 until the key is trimmed
	ArchiveMin        uint32                 `json:"archive_min_version"`
	MinDecryption     uint32                 `json:"min_decryption_version"`
	MinEncryption     uint32                 `json:"min_encryption_version"`
	DeletionAllowed   bool                   `json:"deletion_allowed"`
	VersionTemplate   string                 `json:"version_template"`
	AutoRotate        int64                  `json:"auto_rotate_period"` // nanoseconds
	Imported          bool                   `json:"Imported"`
	ImportRotation    bool                   `json:"AllowImportedKeyRotation"`
	SoftDeleted       *bool                  `json:"soft_deleted"` // OpenBao always writes it, and Vault never does
}

// vaultEntry is one key version.
type vaultEntry struct {
	Key               backupSecret `json:"key"`
	HMACKey           backupSecret `json:"hmac_key"`
	Time              time.Time    `json:"time"`
	UnixTime          int64        `json:"creation_time"` // the only time in the oldest versions
	D                 backupSecret `json:"ec_d"`
	RSA               *vaultRSA    `json:"rsa_key"`
	RSAPublic         *vaultRSA    `json:"rsa_public_key"`
	Public            string       `json:"public_key"`
	ConvergentVersion int          `json:"convergent_version"`
	Certificates      [][]byte     `json:"certificate_chain"`
}

// vaultRSA is an RSA key as encoding/json writes the types of crypto/rsa.
type vaultRSA struct {
	N      backupSecret   `json:"N"`
	E      int            `json:"E"`
	D      backupSecret   `json:"D"`
	Primes []backupSecret `json:"Primes"`
}

// backupSecret is a JSON string or number in a backup, not yet decoded. It is a view of the backup's
// text, so wiping that text wipes it too. A closure holds the view to keep it out of fmt output.
type backupSecret struct {
	redact.Secret
	raw func() []byte // nil if the member is absent or null
}

// maxBackupValue is the length limit of a backupSecret. It bounds the quadratic cost of parsing a
// decimal number. A 4096-bit number has 1,234 digits.
const maxBackupValue = 2048

// UnmarshalJSON keeps raw, which is safe because json.Unmarshal passes a view of its input.
func (s *backupSecret) UnmarshalJSON(raw []byte) error {
	if len(raw) > maxBackupValue {
		return errBackupDamaged
	}
	if raw[0] != 'n' && string(raw) != `""` {
		s.raw = func() []byte { return raw }
	}
	return nil
}

// MaxBackupVersions is the most versions that a key backup may have.
const MaxBackupVersions = 4096

var errBackupVersions = importError("the backup has too many versions to restore (the limit is %d); %s",
	MaxBackupVersions, trimInVault)

const trimInVault = "in Vault, rewrap old ciphertexts, trim the old versions with transit/keys/NAME/trim, and make a new backup"

// parseBackup decodes a backup's JSON. The result is valid until plain is wiped. The decoder's
// errors are dropped, because they may quote the input.
func parseBackup(plain []byte) (*vaultBackup, error) {
	// Bound the decoder's allocations. A version appears twice, with at most 4 objects and 40 values.
	if bytes.Count(plain, []byte("{")) > 8*MaxBackupVersions+16 || bytes.Count(plain, []byte(",")) > 80*MaxBackupVersions {
		return nil, errBackupVersions
	}
	var b vaultBackup
	switch err := json.Unmarshal(plain, &b); {
	case err != nil:
		return nil, errBackupDamaged
	case b.Policy == nil:
		return nil, errNoBackup
	}
	return &b, nil
}

// backupNumbers are the numbers of a key type in the backups of Vault and OpenBao, which agree on 0 to 9 only.
type backupNumbers struct{ vault, openBao int }

// noNumber means that a product has no such type, or that Signet can't read its backups of it.
const noNumber = -1

// unsupportedVaultTypes names the types that only Vault has, by their numbers.
var unsupportedVaultTypes = map[int]string{
	10: "managed_key",
	12: "aes128-cmac",
	13: "aes256-cmac",
	14: "ml-dsa of Vault Enterprise",
	15: "hybrid",
	16: "aes192-cmac",
	17: "slh-dsa",
	18: "aes128-cbc",
	19: "aes256-cbc",
}

// numberedType returns the key type that has a number in the backups of Vault or OpenBao.
func numberedType(number int, openBao bool) (keystate.KeyType, bool) {
	for _, t := range keystate.KeyTypes() {
		own := algorithmOf(t).backup.vault
		if openBao {
			own = algorithmOf(t).backup.openBao
		}
		if own != noNumber && own == number {
			return t, true
		}
	}
	return "", false
}

// keyType returns the type that p's type number stands for.
func (p *vaultPolicy) keyType() (keystate.KeyType, error) {
	openBao := p.SoftDeleted != nil
	t, ok := numberedType(p.Type, openBao)
	if !ok {
		name, named := unsupportedVaultTypes[p.Type]
		if openBao || !named {
			name = "number " + strconv.Itoa(p.Type)
		}
		return "", importError("the backup has a key of type %s, which cannot be restored; create a new key and move its data over", name)
	}

	// Only HMAC keys have a size. This check keeps an XChaCha20 key, which has the number of Vault's
	// HMAC keys, from being misread if the member that identifies OpenBao is missing.
	if (t == keystate.HMAC) != (p.KeySize != 0) && p.Type >= 10 {
		return "", importError("the backup's key type is ambiguous: Vault and OpenBao give the number %d to different types; make the backup again, with a current release", p.Type)
	}
	return t, nil
}

// Vault's numbers for the only key derivation function and form of convergent encryption that Signet has.
const (
	vaultHKDF       = 1
	vaultConvergent = 3
)

// key returns the settings of the backup's key, without Mount and Name. Errors wrap ErrImport.
func (p *vaultPolicy) key() (keystate.Key, error) {
	typ, err := p.keyType()
	first := max(p.MinAvailable, 1)
	switch {
	case err != nil:
	case p.SoftDeleted != nil && *p.SoftDeleted:
		err = importError("the backup's key is soft-deleted; restore it in OpenBao with soft-delete-restore, and make a new backup")
	case p.VersionTemplate != "" && p.VersionTemplate != "vault:v{{version}}:":
		err = importError("the backup's key has a custom version_template; only ciphertexts and signatures that begin with vault:v are supported")
	case p.Derived && p.KDF != vaultHKDF:
		err = importError("the backup's key is derived with hmac-sha256-counter or an unknown kdf, and only hkdf_sha256 is supported; encrypt its data again with a new key")
	case p.Derived && !typ.Derives(), p.Convergent && (!p.Derived || !typ.AEAD()):
		err = importError("the backup's key is derived or convergent in a way that type %s does not allow", typ)
	case p.Latest < first || p.Latest >= math.MaxInt32 || p.MinDecryption > p.Latest || p.MinEncryption > p.Latest ||
		p.MinEncryption != 0 && p.MinEncryption < max(p.MinDecryption, first):
		err = importError("the backup's latest and minimum versions contradict each other")
	case p.Latest-first >= MaxBackupVersions:
		err = errBackupVersions
	}
	return keystate.Key{
		Type: typ, Latest: p.Latest, MinAvailable: first, MinDecryption: max(p.MinDecryption, first), MinEncryption: p.MinEncryption,
		DeletionAllowed: p.DeletionAllowed, AutoRotate: p.AutoRotate / int64(time.Second),
		Imported: p.Imported, ImportRotation: p.ImportRotation, Derived: p.Derived, Convergent: p.Convergent,
	}, err
}

// entry returns version n. The policy's copy wins over the archive's, which Vault does not update
// when a version gets its private key or certificates.
func (b *vaultBackup) entry(n uint32) (*vaultEntry, error) {
	p := b.Policy
	e := p.Keys[strconv.Itoa(int(n))]
	// The archive has no version numbers. Use it only if it ends at the latest version.
	if archive := b.Archive.Keys; e == nil && n >= p.ArchiveMin && int64(len(archive)) == int64(p.Latest)-int64(p.ArchiveMin)+1 {
		e = archive[n-p.ArchiveMin]
	}
	if e == nil {
		return nil, importError("it is missing; make the backup again")
	}
	if form := e.ConvergentVersion; p.Convergent && form != vaultConvergent && (form != 0 || p.ConvergentVersion != vaultConvergent) {
		if form == 0 {
			form = max(p.ConvergentVersion, 1)
		}
		return nil, importError("it uses version %d of convergent encryption, and only version 3 is supported; rotate the key, then, %s", form, trimInVault)
	}
	return e, nil
}

// created returns e's creation time in Unix nanoseconds, or 0 if it has none.
func (e *vaultEntry) created() (int64, error) {
	at := e.Time
	if at.IsZero() {
		at = time.Unix(e.UnixTime, 0)
	}
	if at.Unix() < 0 || at.Unix() > math.MaxUint32 {
		return 0, importError("its creation time is out of range")
	}
	return at.UnixNano(), nil
}
