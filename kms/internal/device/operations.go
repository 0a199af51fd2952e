package device

import (
	"context"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// maxLabel is the size limit of a key's label in bytes.
const maxLabel = 256

// Signing describes one signature.
type Signing struct {
	Device  string
	Request Request // without ID and Op
	Wait    Wait

	// Verify checks the device's result. Sign returns only a signature that it has accepted.
	Verify func(signature []byte) bool

	// Trial marks the test of a key that isn't adopted yet. Its errors are like those of Describe, and don't affect
	// the device's status.
	Trial bool
}

// Sign has a device sign a digest. It is a function rather than a method, so that test/repo/archtest can check
// that only the keyring calls it.
//
// Errors: errs.DeviceUnavailable, errs.KeyTypeUnsupported, errs.Busy, errs.ClientLeft, errs.Sealed.
func Sign(s *Set, signing Signing) ([]byte, error) {
	d := s.find(signing.Device)
	if d == nil {
		return nil, errs.Errorf(errs.DeviceUnavailable, "the key is in the device %q, which isn't in this node's "+
			"configuration; try another node, or run 'signet device status'", signing.Device)
	}
	if err := d.acquireSlot(signing.Wait); err != nil {
		return nil, err
	}

	request := signing.Request
	request.Op = OpSign
	response, reason := d.perform(request)
	if reason == nil && !signing.Verify(response.Signature) {
		// Never log or return these bytes, because a faulty RSA signature can reveal the private key.
		reason = failuref(WrongSignature, "its signature doesn't match the public key; "+
			"check that the label hasn't been given to another key")
		notify(d.probeNow) // a probe also makes the program look up its labels again
	}

	switch {
	case reason == nil:
		d.countSignature(request.Key)
		return response.Signature, nil
	case reason.cause == causeSealed:
		return nil, errs.Sealed
	case signing.Trial:
		return nil, d.adoptionError(request.Key, reason)
	}

	d.countFailure(request.Key, reason)
	if reason.cause == Unsupported {
		return nil, errs.Errorf(errs.KeyTypeUnsupported, "the device %q can't sign with %s and %s as requested; "+
			"choose another hash_algorithm, signature_algorithm, or salt_length", d.Name, request.Scheme, request.Hash)
	}
	return nil, unavailable(d.Name, reason.cause)
}

// Describe returns what the named device reports about the key with the given label.
//
// Errors: errs.BadRequest or errs.KeyRejected with the field device or device_key, errs.DeviceUnavailable, errs.Busy,
// errs.ClientLeft, errs.Sealed.
func (s *Set) Describe(ctx context.Context, name, label string) (*Key, error) {
	d := s.find(name)
	if d == nil {
		return nil, errs.Invalid("device", "must be a configured device, but this node has no device named %s; "+
			"run 'signet device status' to list the devices", stateerr.Quote(name))
	}
	if label == "" || printable(label, maxLabel) != label {
		return nil, errs.Invalid("device_key", "must be a label of 1 to %d bytes, "+
			"without control characters or surrounding spaces", maxLabel)
	}
	if !strings.HasPrefix(label, d.KeyPrefix) {
		return nil, errs.Invalid("device_key", "must be a label that begins with %q, which is the key_prefix of "+
			"the device %q", d.KeyPrefix, name)
	}
	if err := d.acquireSlot(Wait{Canceled: ctx.Done()}); err != nil {
		return nil, err
	}

	response, reason := d.perform(Request{Op: OpDescribe, Key: label})
	if reason != nil {
		return nil, d.adoptionError(label, reason)
	}

	key := response.Key
	if key == nil {
		return nil, unavailable(name, ProtocolError)
	}
	key.Manufacturer = printable(key.Manufacturer, maxAttribute)
	key.Model = printable(key.Model, maxAttribute)
	key.Serial = printable(key.Serial, maxAttribute)
	return key, nil
}

// adoptionError explains a failure to the administrator who chose the label.
func (d *device) adoptionError(label string, reason *failure) error {
	const format = "can't use the key %q in the device %q: %s"

	switch reason.cause {
	case causeSealed:
		return errs.Sealed
	case KeyNotFound, KeyAmbiguous:
		return errs.InField("device_key", errs.Errorf(errs.BadRequest, format, label, d.Name, reason.message))
	case KeyUnusable, Unsupported, WrongSignature:
		return errs.InField("device_key", errs.Errorf(errs.KeyRejected, format, label, d.Name, reason.message))
	}
	return errs.Errorf(errs.DeviceUnavailable, "can't check the key %q, because the device %q failed (%s): %s",
		label, d.Name, reason.cause, reason.message)
}

// perform runs an operation on a key. The caller must have acquired a slot, which perform takes over.
func (d *device) perform(request Request) (*Response, *failure) {
	conn, reason := d.connectionFor(request.Key)
	if reason != nil {
		d.releaseSlot()
		return nil, reason
	}

	response, reason := conn.call(request, d.Timeout, d.releaseSlot)
	if reason == nil {
		return response, nil
	}

	switch reason.cause {
	case SessionLost, Unreachable:
		conn.fail(reason)
	case Failed, KeyNotFound: // some libraries have no clearer way to report a lost connection or login
		notify(d.probeNow)
	}
	return nil, reason
}

// connectionFor returns the connection through which a key may be used. Just after an unseal, it waits for the login.
func (d *device) connectionFor(label string) (*connection, *failure) {
	// A key may have been adopted through another node, or restored from a backup.
	if !strings.HasPrefix(label, d.KeyPrefix) {
		return nil, failuref(KeyUnusable, "its label doesn't begin with this node's key_prefix")
	}

	d.mu.Lock()
	starting := d.starting
	d.mu.Unlock()
	if starting != nil {
		<-starting.Done()
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	switch d.status.State {
	case Ready:
		return d.conn, nil
	case Stopped:
		return nil, &failure{cause: causeSealed}
	case Starting:
		return nil, failuref(Timeout, "its program is still starting")
	}
	return nil, &failure{cause: d.status.Cause, message: d.status.Message}
}
