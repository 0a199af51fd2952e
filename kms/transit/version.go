package transit

import (
	"fmt"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/stored"
)

// take checks the fields that all items share and returns the input.
func (it *Item) take(missing string) ([]byte, error) {
	if it.Context.Set && len(it.Context.Bytes) > 0 || it.Context.Err != nil {
		return nil, errs.Errorf(errs.Unsupported, "this key is not derived, and takes no context")
	}
	if it.Nonce.Set && len(it.Nonce.Bytes) > 0 || it.Nonce.Err != nil {
		return nil, errs.Errorf(errs.Unsupported, "nonces are chosen by the server")
	}
	if it.AAD.Err != nil {
		return nil, errs.Errorf(errs.BadRequest, "unable to decode associated_data as base64: %s", it.AAD.Err)
	}
	if !it.Input.Set {
		return nil, errs.Errorf(errs.BadRequest, "%s", missing)
	}
	if it.Input.Err != nil {
		return nil, errs.Errorf(errs.BadRequest, "unable to decode input as base64: %s", it.Input.Err)
	}
	return it.Input.Bytes, nil
}

// ProducingVersion is the version that signs or encrypts: the one asked for, or the latest
// that is not pending. That one is not passed over if it is suspended, retired or
// given up: what would be made instead under an older version is what nobody
// expects any more.
func ProducingVersion(c *node.Call, k *stored.Key, asked int64, doing string) (*stored.KeyVersion, error) {
	switch {
	case asked < 0:
		return nil, errs.Errorf(errs.BadRequest, "requested version for %s is negative", doing)
	case asked > int64(k.Latest):
		return nil, errs.Errorf(errs.VersionTooNew, "requested version for %s is higher than the latest key version", doing)
	case asked != 0 && asked < int64(max(k.MinEncryption, k.MinDecryption, k.MinAvailable)):
		// Below the minimum for decryption as well: nobody could read it.
		return nil, errs.Errorf(errs.VersionTooOld, "requested version for %s is less than the minimum encryption key version", doing)
	}
	number := uint32(asked)
	if number == 0 {
		number = k.SignerNumber()
	}
	v, err := findVersion(c, k, number)
	if err != nil {
		return nil, err
	}
	if !v.State.Produces() {
		return nil, stateRefusal(c, v, doing)
	}
	c.ProducesWith(v)
	return v, nil
}

// acceptingVersion is the version that verifies or decrypts what it once made.
func acceptingVersion(c *node.Call, k *stored.Key, number uint32, kind *errs.Error) (*stored.KeyVersion, error) {
	switch {
	case number > k.Latest:
		return nil, errs.Errorf(errs.VersionTooNew, "%s: version is too new", kind.Error())
	case number < k.MinDecryption || number < k.MinAvailable:
		return nil, errs.VersionTooOld
	}
	v, err := findVersion(c, k, number)
	if err == nil && !v.State.Accepts() {
		return nil, stateRefusal(c, v, "verification or decryption")
	}
	if err == nil {
		c.AcceptsWith(v)
	}
	return v, err
}

func findVersion(c *node.Call, k *stored.Key, number uint32) (*stored.KeyVersion, error) {
	if v := c.View.Version(k.Mount, k.Name, number); v != nil {
		return v, nil
	}
	return nil, fmt.Errorf("key %s has no version %d", k.Name, number)
}

// stateRefusal says why a version does not do what it is asked for, and what to do.
func stateRefusal(c *node.Call, v *stored.KeyVersion, doing string) error {
	why := ""
	switch v.State {
	case stored.Pending:
		why = "it becomes active after " + clock.Format(v.ActiveAt)
	case stored.Suspended:
		why = "put it back with the key's state endpoint, or rotate the key"
		if c.View.AwaitsEnable(v) {
			why = "a restore took it out of use; enable it with 'signet operator snapshot enable', or rotate the key"
		}
	case stored.Retired:
		why = "it verifies and decrypts what it made; rotate the key for a new one"
	case stored.Compromised:
		why = "nothing under it is accepted any more; rotate the key for a new one"
	case stored.Destroyed:
		why = "its private half is erased; rotate the key for a new one"
	}
	return errs.Errorf(errs.VersionState, "version %d of the key %s is %s and not for %s: %s", v.Number, v.Name, v.State, doing, why)
}
