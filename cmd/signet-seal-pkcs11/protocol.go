package main

import (
	"errors"
	"fmt"

	"github.com/miekg/pkcs11"

	"github.com/signet-kms/signet/cmd/internal/deviceserver"
)

type (
	request     = deviceserver.Request
	response    = deviceserver.Response
	description = deviceserver.Key
)

// A cause tells the server how to react to an error.
type cause deviceserver.Cause

const (
	startFailed   = cause(deviceserver.StartFailed)
	protocolError = cause(deviceserver.ProtocolError)
	unreachable   = cause(deviceserver.Unreachable)
	sessionLost   = cause(deviceserver.SessionLost)
	wrongPIN      = cause(deviceserver.WrongPIN)
	pinLocked     = cause(deviceserver.PINLocked)
	keyNotFound   = cause(deviceserver.KeyNotFound)
	keyAmbiguous  = cause(deviceserver.KeyAmbiguous)
	keyUnusable   = cause(deviceserver.KeyUnusable)
	unsupported   = cause(deviceserver.Unsupported)
	failed        = cause(deviceserver.Failed)
)

type causeError struct {
	cause cause
	error
}

func (c cause) errorf(format string, args ...any) causeError {
	return causeError{c, fmt.Errorf(format, args...)}
}

// classify gives any error a cause and an explanation.
func classify(err error) causeError {
	if known, ok := errors.AsType[causeError](err); ok {
		return known
	}

	shared, _ := errors.AsType[failure](err) // from the code that wrap and unwrap use too
	switch shared.status {
	case exitUsage:
		return causeError{startFailed, err}
	case exitUnavailable:
		return causeError{unreachable, err}
	case exitDenied:
		return causeError{pinLocked, err}
	}

	switch codeOf(err) {
	case pkcs11.CKR_SESSION_HANDLE_INVALID, pkcs11.CKR_SESSION_CLOSED, pkcs11.CKR_USER_NOT_LOGGED_IN,
		pkcs11.CKR_CRYPTOKI_NOT_INITIALIZED, pkcs11.CKR_OPERATION_ACTIVE:
		return sessionLost.errorf("the session with the token is no longer valid (%w)", err)
	case pkcs11.CKR_DEVICE_ERROR, pkcs11.CKR_DEVICE_REMOVED, pkcs11.CKR_TOKEN_NOT_PRESENT, pkcs11.CKR_SLOT_ID_INVALID:
		return unreachable.errorf("the token is not responding (%w)", err)
	case pkcs11.CKR_KEY_TYPE_INCONSISTENT, pkcs11.CKR_KEY_SIZE_RANGE:
		return keyUnusable.errorf("the token doesn't allow this key to sign (%w)", err)
	case pkcs11.CKR_KEY_FUNCTION_NOT_PERMITTED, pkcs11.CKR_FUNCTION_REJECTED: // as for a key that allows one padding
		return unsupported.errorf("the token doesn't allow this kind of signature with this key (%w)", err)
	case pkcs11.CKR_MECHANISM_INVALID, pkcs11.CKR_MECHANISM_PARAM_INVALID, pkcs11.CKR_ARGUMENTS_BAD,
		pkcs11.CKR_DATA_LEN_RANGE:
		return unsupported.errorf("the token doesn't offer this kind of signature with this key (%w)", err)
	}
	return failed.errorf("the token reports an error (%w)", err)
}

// codeOf returns the PKCS #11 return value in err, or CKR_OK if there is none.
func codeOf(err error) pkcs11.Error {
	code, _ := errors.AsType[pkcs11.Error](err)
	return code
}
