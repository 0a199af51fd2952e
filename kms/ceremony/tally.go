package ceremony

import (
	"crypto/subtle"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/seal"
)

// tally counts the valid shares of one seal record.
type tally struct {
	nonce    string
	record   *seal.Record
	required int
	given    []int // numbers of the counted shares, in order of arrival
}

func newTally(record *seal.Record, required int) *tally {
	return &tally{nonce: random.UUID(), record: record, required: required}
}

// check returns the number of a share that may be counted. Errors: errs.BadRequest and the
// errs.Share* errors.
func (t *tally) check(key wire.Secret) (int, error) {
	text := savedtext.Secret(key.Reveal())
	if text == "" {
		return 0, errs.Errorf(errs.BadRequest, "'key' must contain a share")
	}
	info, err := t.record.Check(text)
	if err == nil && slices.Contains(t.given, info.Index) {
		err = fmt.Errorf("%w (share %d)", seal.ErrShareRepeated, info.Index)
	}
	return info.Index, translate.Error(err)
}

// note describes a share that is about to be counted in the request's audit record.
func (t *tally) note(a *gate.Admission, share int) {
	a.Note("share", fmt.Sprint(share))
	a.Note("progress", fmt.Sprintf("%d/%d", len(t.given)+1, t.required))
}

// lacksOne reports whether the next share completes the tally.
func (t *tally) lacksOne() bool { return len(t.given)+1 >= t.required }

func (t *tally) matches(nonce string) bool {
	return t != nil && subtle.ConstantTimeCompare([]byte(savedtext.Secret(nonce)), []byte(t.nonce)) == 1
}
