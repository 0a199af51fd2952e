package replica

import (
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/seal/barrier"
)

var batchTokenName = barrier.Name{Kind: "batch token"}

// SealBatchToken encrypts the content of a batch token with the barrier key. Unlike SealMessage, it
// never waits for a write. Error: errs.Sealed.
func (p *Proposer) SealBatchToken(content []byte) ([]byte, error) {
	return p.sealForClient(batchTokenName, content)
}

func (p *Proposer) sealForClient(name barrier.Name, content []byte) ([]byte, error) {
	sealed, err := p.unlockedBarrier.Load().Seal(name, content)
	if errors.Is(err, barrier.ErrWiped) {
		return nil, errs.Sealed
	}
	return sealed, err
}

// OpenBatchToken is the inverse of SealBatchToken. It refuses key versions from before the latest
// rekey, because the old shares and an old backup would be enough to forge a token under them.
// Errors: errs.Sealed, errs.InvalidToken.
func (p *Proposer) OpenBatchToken(sealed []byte) ([]byte, error) {
	return p.openFromClient(batchTokenName, sealed)
}

func (p *Proposer) openFromClient(name barrier.Name, sealed []byte) ([]byte, error) {
	content, err := p.unlockedBarrier.Load().Open(name, sealed)
	switch {
	case errors.Is(err, barrier.ErrWiped):
		return nil, errs.Sealed
	case err != nil || p.machine.SharesRecord().Retired(sealed):
		return nil, errs.InvalidToken
	}
	return content, nil
}
