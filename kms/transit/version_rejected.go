package transit

import (
	"cmp"
	"errors"
	"strconv"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// requestedVersion returns the version that an item asked for, given that the item failed with err. It returns 0 if
// the item names no version, unless the default version caused the failure.
//
// A rewrap asks for two versions. The result is that of its ciphertext, because the stored data needs that one.
func (it *Item) requestedVersion(k *keystate.Key, err error) int64 {
	input := cmp.Or(it.Ciphertext, it.Signature, it.HMAC)
	blamesVersion := errors.Is(err, errs.VersionTooOld) || errors.Is(err, errs.VersionTooNew) ||
		errors.Is(err, errs.VersionState) || errors.Is(err, errs.EncryptionsSpent)

	switch {
	case input == "" && blamesVersion:
		return cmp.Or(it.Version, int64(k.SignerNumber()))
	case input == "":
		return it.Version
	}

	version, _, malformed := cutVersion(input, errs.BadRequest)
	if malformed != nil {
		return 0
	}
	return int64(version)
}

// recordableVersion returns the key_version for the audit record of a request or an item that failed.
//
// Counts have a group for each key_version, so a caller must not be able to make one up. For a version that the key
// doesn't have yet, the result is 0, and the field unknown_version gets the request's highest such number.
func recordableVersion(a *gate.Admission, k *keystate.Key, requested int64) uint32 {
	if requested <= int64(k.Latest) {
		return uint32(max(requested, 0))
	}

	const field = "unknown_version"
	highest, _ := strconv.ParseInt(a.Record.Fields[field], 10, 64) // 0 if the field is absent
	a.Note(field, strconv.FormatInt(max(highest, requested), 10))
	return 0
}

// rejectedVersion returns the key_version for the audit record of an item that failed with err.
func (r *keyRequest) rejectedVersion(it *Item, err error) uint32 {
	return recordableVersion(r.admission, r.key, it.requestedVersion(r.key, err))
}
