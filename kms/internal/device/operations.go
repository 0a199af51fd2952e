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
	response, reason := d.perform(request, d.queue.release)
	if reason == nil && !signing.Verify(response.Signature) {
		// Never log or return these bytes, because a faulty RSA signature can reveal the private key.
		reason = failuref(WrongSignature, "its signature doesn't match the public key; "+
			"check that the label hasn't been given to another key")
	}
	if reason == nil {
		d.countSignature(request)
		return response.Signature, nil
	}

	// A probe notices a lost connection or login, and makes the program look up its labels again.
	if reason.cause != Unsupported && reason.cause != Throttled {
		defer notify(d.probeNow)
	}

	switch {
	case reason.cause == causeSealed:
		return nil, errs.Sealed
	case signing.Trial:
		d.countTrialFailure(reason)
		return nil, d.adoptionError(request.Key, reason)
	}
	return nil, d.signingError(request, reason, signing.Wait)
}

// signingError records a failed signature, and explains it to the caller.
func (d *device) signingError(request Request, reason *failure, w Wait) error {
	if reason.cause == Unsupported && request.Scheme != SchemeEd25519 && d.hasWorked(request) {
		reason = failuref(KeyUnusable, "%s", reason.message) // someone has changed what the key may do
	}
	inDoubt := d.countFailure(request, reason)

	switch {
	case reason.cause == Throttled:
		return busy(d.Name)
	case reason.cause == Unsupported:
		return d.optionsError(request)
	case inDoubt && reason.cause == Failed && d.passesProbe(w): // some libraries have no clearer way to reject options
		return d.optionsError(request)
	}
	return unavailable(d.Name, reason.cause)
}

func (d *device) passesProbe(w Wait) bool {
	if d.acquireSlot(w) != nil {
		return false
	}
	_, reason := d.perform(Request{Op: OpProbe}, d.queue.release)
	return reason == nil
}

func (d *device) optionsError(request Request) error {
	if request.Scheme == SchemeEd25519 {
		return errs.Errorf(errs.KeyTypeUnsupported, "the device %q can't sign this message of %d bytes with Ed25519; "+
			"some devices accept only short messages", d.Name, len(request.Digest))
	}
	return errs.Errorf(errs.KeyTypeUnsupported, "the device %q can't sign with %s and %s as requested; "+
		"choose another hash_algorithm, signature_algorithm, or salt_length", d.Name, request.Scheme, request.Hash)
}

// Describe returns what the named device reports about the key with the given label. Before it reports a problem
// with the key, it asks a fresh program.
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

	response, reason, err := d.askAfresh(ctx, Request{Op: OpDescribe, Key: label})
	if err != nil {
		return nil, err
	}
	if reason != nil {
		if reason.cause == KeyNotFound {
			reason.message += d.labelsHint(ctx)
		}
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
	case Throttled:
		return busy(d.Name)
	case KeyNotFound, KeyAmbiguous:
		return errs.InField("device_key", errs.Errorf(errs.BadRequest, format, label, d.Name, reason.message))
	case KeyUnusable, Unsupported:
		return errs.InField("device_key", errs.Errorf(errs.KeyRejected, format, label, d.Name, reason.message))
	case WrongSignature:
		err := errs.Errorf(errs.KeyRejected, format, label, d.Name, reason.message)
		return marked{errs.InField("device_key", err), ErrWrongSignature}
	}

	err := errs.Errorf(errs.DeviceUnavailable, "can't check the key %q, because the device %q failed (%s): %s",
		label, d.Name, reason.cause, reason.message)
	if reason.unexplained() {
		return marked{err, ErrFailed}
	}
	return err
}

// ask performs an administrator's request, which doesn't affect the status. Errors: errs.Busy, errs.ClientLeft.
func (d *device) ask(ctx context.Context, request Request) (*Response, *failure, error) {
	if err := d.acquireSlot(Wait{Canceled: ctx.Done()}); err != nil {
		return nil, nil, err
	}
	response, reason := d.perform(request, d.queue.release)
	return response, reason, nil
}

// askAfresh is like ask, but repeats a request that the program rejects with a fresh program.
func (d *device) askAfresh(ctx context.Context, request Request) (*Response, *failure, error) {
	response, reason, err := d.ask(ctx, request)
	rejected := reason != nil && reason.from != nil && reason.cause != Throttled
	if !rejected {
		return response, reason, err
	}

	stale := d.refresh(ctx)
	if stale == nil || stale.cause == causeSealed {
		return d.ask(ctx, request)
	}
	reason.message += "; " + stale.message
	return nil, reason, nil
}

// perform runs an operation in a slot that the caller has acquired. It calls release once the program is no longer
// working on the operation, which may be after perform has returned.
func (d *device) perform(request Request, release func()) (*Response, *failure) {
	conn, reason := d.connectionFor(request)
	if reason != nil {
		release()
		return nil, reason
	}
	defer conn.users.Done()

	response, reason := conn.call(request, d.Timeout, release)
	switch {
	case reason == nil:
		return response, nil
	case reason.cause == SessionLost:
		conn.fail(reason)
	case response != nil:
		reason.from = conn
	}
	return nil, reason
}

// connectionFor returns the connection for a request, and adds one to its users. Just after an unseal, it waits for the
// login.
func (d *device) connectionFor(request Request) (*connection, *failure) {
	// A key may have been adopted through another node, or restored from a backup.
	namesKey := request.Op == OpSign || request.Op == OpDescribe
	if namesKey && !strings.HasPrefix(request.Key, d.KeyPrefix) {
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
		d.conn.users.Add(1)
		return d.conn, nil
	case Stopped:
		return nil, &failure{cause: causeSealed}
	case Starting:
		return nil, failuref(Timeout, "its program is still starting")
	}
	return nil, &failure{cause: d.status.Cause, message: d.status.Message}
}
