package verify

import (
	"crypto/rand"
	"errors"
	"time"

	"github.com/signet-kms/signet/client/dpop"
)

const nonceKeySize = 32

// presented is a token, and how it came.
type presented struct {
	token string
	proof *dpop.Request // nil unless the scheme is DPoP
	nonce string        // set by the check if the response is to carry a nonce
}

// checkHolder checks that a valid token comes from its holder (RFC 9449, section 7).
func (v *Verifier) checkHolder(p *presented, bound bool, thumbprint string) error {
	switch {
	case v.gatewayHeader != "", !bound && p.proof == nil:
		return nil
	case !bound:
		return tell(BadProof, invalidToken, "it isn't bound to a DPoP key; send it with the Bearer scheme")
	case v.proofs == nil:
		return tell(BadProof, invalidToken, "it is bound to a DPoP key, but this service doesn't check proofs; "+
			"the service needs the DPoP or BehindGateway option")
	case p.proof == nil:
		return tell(BadProof, invalidToken, "it is bound to a key; send it with the DPoP scheme and a proof")
	}
	return v.proofs.check(p, thumbprint)
}

// proofs is what a service needs to check proofs itself.
type proofs struct {
	key    func() []byte // for nonces; a closure, so that fmt cannot print it
	shared bool          // all instances have this key
	used   dpop.Memory
}

func newProofs(key []byte) *proofs {
	shared := key != nil
	if !shared {
		key = make([]byte, nonceKeySize)
		rand.Read(key)
	}
	return &proofs{key: func() []byte { return key }, shared: shared}
}

func (s *proofs) check(p *presented, thumbprint string) error {
	proof, err := dpop.Parse(*p.proof)
	if err != nil {
		return tell(BadProof, invalidProof, err.Error())
	}
	if proof.Thumbprint != thumbprint {
		return tell(BadProof, invalidProof, "the DPoP proof isn't signed by the key that the token is bound to")
	}
	if _, own := dpop.NonceTime(s.key(), proof.Nonce); !own && !s.shared {
		proof.Nonce = "" // probably another instance's, which must not lock out a client whose iat is right
	}
	now := time.Now()
	stale := proof.CheckTime(s.key(), now) != nil
	if stale || proof.Nonce != "" { // a client that uses nonces gets the next one in time
		p.nonce = dpop.Nonce(s.key(), now)
	}
	if stale {
		return tell(BadProof, useNonce, "the proof is not fresh: make a new one with the nonce in DPoP-Nonce")
	}
	switch err := s.used.Use(proof, now); {
	case errors.Is(err, dpop.ErrFull):
		return unavailable(err)
	case err != nil:
		return tell(BadProof, invalidProof, err.Error())
	}
	return nil
}
