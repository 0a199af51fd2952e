package pass

import (
	"errors"
	"fmt"
	"sync/atomic"
)

// Action is a key operation. Each Pass permits exactly one.
type Action string

// Keyring actions. Generate, Import and Restore create key versions; the others use an existing one.
const (
	Generate   Action = "generate"
	Import     Action = "import"
	Restore    Action = "restore" // reads a Vault key backup; with an empty key name, the backup names the key
	Sign       Action = "sign"
	Verify     Action = "verify"
	Encrypt    Action = "encrypt"
	Decrypt    Action = "decrypt"
	Rewrap     Action = "rewrap" // re-encrypts without exposing the plaintext
	HMAC       Action = "hmac"
	VerifyHMAC Action = "verify-hmac"
)

var (
	// ErrRedeemed means that the Pass was already redeemed. This is always a bug in the calling code,
	// never a bad request.
	ErrRedeemed = errors.New("pass was already redeemed")
	// ErrWrongUse means that the Pass was minted for another action or key.
	ErrWrongUse = errors.New("pass is for another action or key")
)

// Pass permits one action on one key, once. Only kms/internal/gate may mint one, after policy has
// allowed the request; test/repo/archtest enforces this.
type Pass struct {
	_        [0]func()
	action   Action
	key      string
	redeemed atomic.Bool
}

// Mint makes a Pass for action on key, where key is "<mount uuid>/<key name>".
func Mint(action Action, key string) *Pass {
	return &Pass{action: action, key: key}
}

// Redeem consumes the Pass. It succeeds once, for the action and key the Pass was minted for. A
// mismatch also consumes the Pass, so it cannot be retried.
func (p *Pass) Redeem(action Action, key string) error {
	if p == nil {
		return ErrWrongUse
	}
	if !p.redeemed.CompareAndSwap(false, true) {
		return ErrRedeemed
	}
	if p.action != action || p.key != key {
		return fmt.Errorf("%w: minted for %s, redeemed for %s", ErrWrongUse, p.action, action)
	}
	return nil
}
