package keyring

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/tink-crypto/tink-go/v2/keyset"

	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// Size limits of a restore, in bytes.
const (
	// MaxBackup limits the backup's text. Versions that fit maxRestored need less than half.
	MaxBackup = 8 << 20
	// maxRestored limits the encoded versions, which must fit in one log entry of 512 KiB.
	maxRestored = 500 << 10
)

// maxRestoredSums is how many of the newest versions of a restored HMAC key get a SecretSum. The sums take under 4 KiB
// beyond maxRestored, so that they never keep a key from being restored.
const maxRestoredSums = 100

// Backup is a key backup of Vault or OpenBao, with the caller's part in restoring it.
type Backup struct {
	// Text returns the backup as the user brought it; see backupJSON. The caller must wipe it. It is
	// a function to keep the text out of fmt output.
	Text func() []byte
	// Accept checks the key's name and settings before any version is read. Its error ends the restore.
	Accept func(k *keystate.Key) error
	// Blind turns the digest of a private key into its stored fingerprint, with a keyed hash.
	Blind func(digest []byte) ([]byte, error)
}

// Restore seals every version in a backup for the given mount and name. It consumes p. If name is
// empty, the key keeps the name that it has in the backup. The versions' certificates are not
// checked. No error quotes the backup.
//
// Errors: pass.ErrRedeemed, pass.ErrWrongUse, ErrVersion, ErrSealed, ErrImport, the error of ctx, and
// those of b's functions.
func (k *Keyring) Restore(ctx context.Context, p *pass.Pass, mount, name string, b *Backup) (*keystate.KeyBackup, error) {
	if err := p.Redeem(pass.Restore, mount+"/"+name); err != nil {
		return nil, err
	}
	s := k.session.Load()
	if s == nil {
		return nil, ErrSealed
	}
	if len(b.Text()) > MaxBackup {
		return nil, importError("the backup is larger than %d MiB; %s", MaxBackup>>20, trimInVault)
	}
	plain, err := backupJSON(b.Text())
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	parsed, err := parseBackup(plain)
	if err != nil {
		return nil, err
	}
	key, err := parsed.Policy.key()
	if err != nil {
		return nil, err
	}
	key.Mount, key.Name = mount, cmp.Or(name, parsed.Policy.Name)
	if err := cmp.Or(b.Accept(&key), checkNew(mount, key.Name, key.MinAvailable, key.Type)); err != nil {
		return nil, err
	}
	out, size := &keystate.KeyBackup{Key: key}, 0
	for n := key.MinAvailable; n <= key.Latest; n++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		v, err := s.restoreVersion(&out.Key, n, parsed, b.Blind)
		switch {
		case errors.Is(err, barrier.ErrWiped):
			return nil, ErrSealed
		case err != nil:
			return nil, fmt.Errorf("version %d of the backup: %w", n, err)
		}
		v.Mount, v.Name, v.Type = "", "", ""
		if key.Latest-n >= maxRestoredSums {
			v.SecretSum = nil
		}

		withoutSum := *v
		withoutSum.SecretSum = nil
		size += withoutSum.EncodedSize()
		if size > maxRestored {
			return nil, importError("the backup has %d versions, but only %d fit in one restore; %s",
				key.Latest-key.MinAvailable+1, len(out.Versions), trimInVault)
		}
		out.Versions = append(out.Versions, *v)
	}
	return out, nil
}

// restoreVersion seals version n of the backup. For an HMAC key, it sets k.KeySize to that version's size.
func (s *session) restoreVersion(k *keystate.Key, n uint32, b *vaultBackup, blind func([]byte) ([]byte, error)) (*keystate.KeyVersion, error) {
	e, err := b.entry(n)
	if err != nil {
		return nil, err
	}
	v := &keystate.KeyVersion{Mount: k.Mount, Name: k.Name, Number: n, Type: k.Type, State: keystate.Active, Imported: true, Certificates: e.Certificates}
	if v.Created, err = e.created(); err != nil {
		return nil, err
	}
	if k.Type.ShortNonce() {
		v.Encryptions = keystate.RestoredEncryptions
	}
	stated := e.spki(k.Type)
	if e.publicOnly() {
		if stated == nil || k.Derived {
			return nil, importError("the key material is missing")
		}
		g, err := ImportPublic(k.Type, stated)
		if err != nil {
			return nil, err
		}
		v.Public, v.KID = g.Public, g.KID
		return v, nil
	}
	plain, err := e.material(k.Type)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	h, err := e.keyset(k.Type, plain)
	if err != nil {
		return nil, err
	}
	if _, err := sealVersion(s.b, v, h); err != nil {
		return nil, err
	}
	if stated != nil && !bytes.Equal(stated, v.Public) {
		return nil, errBadEntry
	}
	if k.Type == keystate.HMAC {
		k.KeySize = uint32(len(plain))
		v.SecretSum = secretSum(plain)
	}
	sum := sha256.New()
	sum.Write([]byte("signet restored key v1\x00"))
	sum.Write(plain)
	digest := sum.Sum(nil)
	defer clear(digest)
	v.Fingerprint, err = blind(digest)
	return v, err
}

// keyset is importedKeyset with e's own HMAC key. A version from before Vault had HMAC keys gets a
// fresh one.
func (e *vaultEntry) keyset(t keystate.KeyType, plain []byte) (*keyset.Handle, error) {
	h, err := importedKeyset(t, plain, MinKeySize)
	if err != nil || t == keystate.HMAC || e.HMACKey.raw == nil { // for the type hmac, Vault ignores hmac_key too
		return h, err
	}
	raw := e.HMACKey.decoded()
	defer clear(raw)
	if len(raw) != sideKeySize {
		return nil, importError("its hmac key does not have %d bytes", sideKeySize)
	}
	main, err := h.Primary()
	if err != nil {
		return nil, maskTinkError(err)
	}
	side, err := tinkHMAC(secretOf(raw))
	if err != nil {
		return nil, maskTinkError(err)
	}
	m := keyset.NewManager()
	id, err := m.AddKey(main.Key())
	if err != nil || m.SetPrimary(id) != nil {
		return nil, errBadEntry
	}
	if _, err := m.AddKey(side); err != nil {
		return nil, errBadEntry
	}
	return m.Handle()
}
