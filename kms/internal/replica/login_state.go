package replica

import "github.com/signet-kms/signet/seal/barrier"

// Anybody can have a login's state encrypted, so it must never open as a batch token.
var loginStateName = barrier.Name{Kind: "login state"}

// SealLoginState is like SealBatchToken, for a login that has begun at an OpenID provider.
func (p *Proposer) SealLoginState(content []byte) ([]byte, error) {
	return p.sealForClient(loginStateName, content)
}

// OpenLoginState is the inverse of SealLoginState, with the rules and errors of OpenBatchToken.
func (p *Proposer) OpenLoginState(sealed []byte) ([]byte, error) {
	return p.openFromClient(loginStateName, sealed)
}
