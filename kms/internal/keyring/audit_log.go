package keyring

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"

	"golang.org/x/mod/sumdb/note"

	"github.com/signet-kms/signet/client/redact"
)

// LogKey signs the checkpoints of one audit log. It is a note.Signer (c2sp.org/signed-note).
type LogKey struct {
	redact.Secret
	note.Verifier
	Public string // the verifier key, as a trust file has it

	sign func([]byte) []byte
}

// NewLogKey derives the Ed25519 key of a log from the cluster's audit key. That key is HKDF's input
// and not its salt, so no keyed hash that a release has computed with it reveals the result.
func NewLogKey(auditKey []byte, origin string) (*LogKey, error) {
	seed, err := hkdf.Key(sha256.New, auditKey, []byte("signet audit log key v1"), origin, ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	private := ed25519.NewKeyFromSeed(seed)
	k := &LogKey{sign: func(text []byte) []byte { return ed25519.Sign(private, text) }}
	if k.Public, err = note.NewEd25519VerifierKey(origin, private.Public().(ed25519.PublicKey)); err != nil {
		return nil, err
	}
	k.Verifier, err = note.NewVerifier(k.Public)
	return k, err
}

// Sign implements note.Signer.
func (k *LogKey) Sign(text []byte) ([]byte, error) { return k.sign(text), nil }
