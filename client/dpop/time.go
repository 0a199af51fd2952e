package dpop

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"time"
)

// A proof is fresh if its time lies at most MaxAge in the past, and at most MaxAhead in the future.
const (
	MaxAge   = 60 * time.Second
	MaxAhead = 30 * time.Second
)

// ErrNonce means that the client must repeat its request with a new [Nonce]: use_dpop_nonce.
var ErrNonce = errors.New("the DPoP proof is not fresh")

// Nonce returns the server's time under a MAC (RFC 9449, section 8). Every server with the same key accepts
// it, and none has to store it.
func Nonce(key []byte, now time.Time) string {
	at := binary.BigEndian.AppendUint64(nil, uint64(now.Unix()))
	mac := hmac.New(sha256.New, key)
	mac.Write(at)
	return base64.RawURLEncoding.EncodeToString(mac.Sum(at)[:nonceSize])
}

const nonceSize = 8 + 16

// NonceTime returns the time in a nonce, and reports whether [Nonce] made it with this key.
func NonceTime(key []byte, nonce string) (time.Time, bool) {
	raw, err := base64.RawURLEncoding.DecodeString(nonce)
	if err != nil || len(raw) != nonceSize {
		return time.Time{}, false
	}
	at := time.Unix(int64(binary.BigEndian.Uint64(raw)), 0)
	return at, hmac.Equal([]byte(nonce), []byte(Nonce(key, at)))
}

// CheckTime returns ErrNonce unless the proof is fresh. Its time is that of its nonce, if it has one, and
// otherwise its iat. A proof never has both chances: one that was dated ahead would be fresh a second
// time, after the Memory has forgotten it.
func (p *Proof) CheckTime(key []byte, now time.Time) error {
	made := p.issued
	if p.Nonce != "" {
		at, ok := NonceTime(key, p.Nonce)
		if !ok {
			return ErrNonce
		}
		made = float64(at.Unix())
	}
	if age := float64(now.UnixMilli())/1000 - made; age > MaxAge.Seconds() || age < -MaxAhead.Seconds() {
		return ErrNonce
	}
	return nil
}
