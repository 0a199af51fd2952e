package keyring

import (
	"bytes"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// Keyring performs key operations. Each operation needs a pass.Pass as proof that policy allows it.
// A Keyring starts sealed, is safe for concurrent use and is redacted when printed.
type Keyring struct {
	redact.Secret
	// session is nil while sealed. It holds all plaintext keys, so clearing it drops them.
	// Operations in progress finish with their own references.
	session atomic.Pointer[session]
	devices *device.Set // their programs run from Unseal until Seal
}

// New makes a sealed Keyring that has no devices.
func New() *Keyring { return WithDevices(&device.Set{}) }

// WithDevices makes a sealed Keyring that can also sign with the keys in devices.
func WithDevices(devices *device.Set) *Keyring { return &Keyring{devices: devices} }

// Unseal enables operations and discards any cached keys. The Keyring uses the given barrier until
// Seal is called. The caller is responsible for wiping the barrier.
func (k *Keyring) Unseal(b *barrier.Barrier) {
	k.devices.Start()
	k.session.Swap(&session{b: b, entries: make(map[versionKey]*entry)}).end()
}

// Seal drops the barrier and all plaintext keys. Operations in progress finish, and later ones fail
// with ErrSealed. Call Collect afterwards unless the process is exiting.
func (k *Keyring) Seal() {
	k.session.Swap(nil).end()
	k.devices.Stop()
}

// Collect runs the garbage collector and returns free pages to the OS. It is needed after Seal,
// because crypto/ecdsa and crypto/ed25519 cache a copy of each key until the original is collected.
// The cost grows with the heap. See DESIGN.md for the copies that may remain.
func Collect() { debug.FreeOSMemory() }

// Keep evicts each cached key version for which alive returns false. This catches two cases that
// Forget misses: a key whose deletion was not requested on this node, and a deleted key that an
// in-flight request has cached again.
func (k *Keyring) Keep(alive func(mount, name string, number uint32) bool) {
	if s := k.session.Load(); s != nil {
		s.evict(func(id versionKey) bool { return !alive(id.mount, id.name, id.number) })
	}
}

// Forget evicts all cached versions of a deleted or destroyed key. A request that is still running
// may cache the key again; the next call to Keep then evicts it.
func (k *Keyring) Forget(mount, name string) {
	if s := k.session.Load(); s != nil {
		s.evict(func(id versionKey) bool { return id.mount == mount && id.name == name })
	}
}

// session holds the barrier and the key cache from Unseal until Seal.
type session struct {
	redact.Secret
	b *barrier.Barrier

	// mu guards the fields below. It is never held while a key is generated, decrypted or used.
	mu      sync.RWMutex
	entries map[versionKey]*entry // version → cached keys
	ended   bool                  // nothing is cached any more
}

// end empties the cache permanently. The session may be nil.
func (s *session) end() {
	if s == nil {
		return
	}
	s.mu.Lock()
	s.ended = true
	s.mu.Unlock()
	s.evict(func(versionKey) bool { return true })
}

// evict removes the matching versions from the cache.
func (s *session) evict(matches func(versionKey) bool) {
	var removed []*entry
	s.mu.Lock()
	for id, e := range s.entries {
		if matches(id) {
			removed = append(removed, e)
			delete(s.entries, id)
		}
	}
	s.mu.Unlock()
	for _, e := range removed {
		e.release()
	}
}

// versionKey identifies a key version in the cache. It is a struct so that lookups need no string
// concatenation.
type versionKey struct {
	mount, name string
	number      uint32
}

// entry caches the parsed keys of one version.
type entry struct {
	redact.Secret
	typ    keystate.KeyType
	spki   []byte     // DER public key, shared with the keystate.KeyVersion; read-only
	public *publicKey // parsed public key; nil for symmetric keys

	opening  sync.Mutex // ensures that the private key is decrypted only once; guards released
	released bool       // the entry is not in the cache, so nothing would close a key in libcrypto
	private  atomic.Pointer[secret]
}

// release wipes libcrypto's copy of the key, once the entry has left the cache. It waits if the key
// is being decrypted or is in use there. The entry may be nil.
func (e *entry) release() {
	if e == nil {
		return
	}
	e.opening.Lock()
	defer e.opening.Unlock()
	e.released = true
	e.private.Load().closeNative()
}

// describes reports whether the cache entry, which may be nil, matches the version's key type and
// public key. Name and version number are not enough: after a snapshot is restored, they can refer
// to a different key.
func (e *entry) describes(v *keystate.KeyVersion) bool {
	return e != nil && e.typ == v.Type && bytes.Equal(e.spki, v.Public)
}

// lookup returns the cache entry for a key version, creating it if necessary. It fails with
// ErrDamaged if the public key is invalid. It does not decrypt the private key.
func (s *session) lookup(v *keystate.KeyVersion) (*entry, error) {
	id := versionKey{v.Mount, v.Name, v.Number}
	s.mu.RLock()
	e := s.entries[id]
	s.mu.RUnlock()
	if e.describes(v) {
		return e, nil
	}
	public, err := parsePublic(v.Type, v.Public)
	if err != nil {
		return nil, err
	}
	e, replaced := s.insert(v, &entry{typ: v.Type, spki: v.Public, public: public})
	replaced.release()
	return e, nil
}

// insert caches an entry for v. It returns the entry to use, and the one that it replaced, if any.
func (s *session) insert(v *keystate.KeyVersion, made *entry) (use, replaced *entry) {
	id := versionKey{v.Mount, v.Name, v.Number}
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.entries[id]
	switch {
	case old.describes(v):
		return old, nil // a concurrent request has already cached this version
	case s.ended:
		made.released = true
		return made, nil
	}
	s.entries[id] = made
	return made, old
}

// secret returns the version's private key, decrypting it on first use. On failure it returns
// ErrDeviceKey, ErrPublicOnly, ErrDamaged or a barrier error.
func (s *session) secret(v *keystate.KeyVersion) (*secret, error) {
	if v.Device != nil {
		return nil, ErrDeviceKey
	}
	if v.Imported && v.PublicOnly() {
		return nil, ErrPublicOnly
	}
	e, err := s.lookup(v)
	if err != nil {
		return nil, err
	}
	if x := e.private.Load(); x.openedFrom(v) {
		return x, nil
	}
	e.opening.Lock()
	defer e.opening.Unlock()
	if x := e.private.Load(); x.openedFrom(v) {
		return x, nil
	}
	x, err := openSecret(s.b, v)
	if err != nil {
		return nil, err
	}
	if err := x.belongsTo(e); err != nil {
		return nil, err
	}
	if !e.released {
		x.openNative()
	}
	e.private.Swap(x).closeNative()
	return x, nil
}
