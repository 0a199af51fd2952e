package devicetest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A Fault is a way in which the HSM misbehaves.
type Fault string

// The faults. All but the last two affect only signatures.
const (
	None        Fault = ""
	Fail        Fault = "fail"
	Corrupt     Fault = "corrupt"
	OtherSalt   Fault = "other salt" // PSS signatures ignore the requested salt length
	Hang        Fault = "hang"       // until the program is killed
	Crash       Fault = "crash"
	LoseSession Fault = "lose session"
	Down        Fault = "down" // every operation fails
	WrongPIN    Fault = "wrong PIN"
)

// An HSM is a simulated device. It is safe for concurrent use, and several nodes can share it.
type HSM struct {
	t testing.TB

	mu          sync.Mutex
	keys        map[string]key // by label
	fault       Fault
	onSign      func()
	onList      func()
	pinRevision int
	requests    map[string]int // operation → count
}

type key struct {
	crypto.Signer
	generated    bool
	scheme, hash string // if set, the only ones that the key allows
}

// New returns an HSM without keys.
func New(t testing.TB) *HSM {
	return &HSM{t: t, keys: map[string]key{}, requests: map[string]int{}}
}

// Config returns one node's configuration of the device "hsm", whose key prefix is "signet-".
func (h *HSM) Config() device.Config {
	return device.Config{
		Name:        "hsm",
		KeyPrefix:   "signet-",
		Timeout:     time.Minute, // a busy machine must not look like a hung device
		MaxParallel: 8,
		DataDir:     h.t.TempDir(),
		Launch:      h.launch,
	}
}

// Generate creates an ECDSA, RSA, or Ed25519 key that the HSM reports as never extractable.
func (h *HSM) Generate(label string, keyType keystate.KeyType) crypto.Signer {
	h.t.Helper()
	bits := map[keystate.KeyType]int{keystate.RSA2048: 2048, keystate.RSA3072: 3072, keystate.RSA4096: 4096}
	curves := map[keystate.KeyType]elliptic.Curve{
		keystate.ECDSAP256: elliptic.P256(),
		keystate.ECDSAP384: elliptic.P384(),
		keystate.ECDSAP521: elliptic.P521(),
	}

	var signer crypto.Signer
	var err error
	switch {
	case keyType.ECDSA():
		signer, err = ecdsa.GenerateKey(curves[keyType], rand.Reader)
	case keyType == keystate.Ed25519:
		_, signer, err = ed25519.GenerateKey(rand.Reader)
	default:
		signer, err = rsa.GenerateKey(rand.Reader, bits[keyType])
	}
	if err != nil {
		h.t.Fatalf("generate a key of type %s: %v", keyType, err)
	}

	h.locked(func() { h.keys[label] = key{Signer: signer, generated: true} })
	return signer
}

// Put stores an existing key, which the HSM reports as extractable.
func (h *HSM) Put(label string, signer crypto.Signer) {
	h.locked(func() { h.keys[label] = key{Signer: signer} })
}

// Restrict lets a key sign only with one scheme and hash.
func (h *HSM) Restrict(label, scheme, hash string) {
	h.locked(func() {
		k := h.keys[label]
		k.scheme = scheme
		k.hash = hash
		h.keys[label] = k
	})
}

// Delete removes a key.
func (h *HSM) Delete(label string) { h.locked(func() { delete(h.keys, label) }) }

// SetFault replaces the current fault. It also counts as saving the PIN file.
func (h *HSM) SetFault(fault Fault) {
	h.locked(func() {
		h.fault = fault
		h.pinRevision++
	})
}

// OnSign sets a function that runs before each signature. It may block, or set the fault for that signature.
func (h *HSM) OnSign(hook func()) { h.locked(func() { h.onSign = hook }) }

// OnList sets a function that runs before each list of labels. It may block.
func (h *HSM) OnList(hook func()) { h.locked(func() { h.onList = hook }) }

// Signatures returns the number of requests to sign, including those that failed.
func (h *HSM) Signatures() int { return h.count(device.OpSign) }

// Logins returns the number of attempts to log in.
func (h *HSM) Logins() int { return h.count(device.OpLogin) }

func (h *HSM) count(operation string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.requests[operation]
}

func (h *HSM) locked(change func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
}
