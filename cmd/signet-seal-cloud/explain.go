package main

import (
	"errors"
	"net"

	"github.com/aws/smithy-go"
	"gocloud.dev/gcerrors"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// explain gives an SDK's error an exit status and a first line in plain words. The server masks
// words that could be part of a key: most of the SDK's text, and even "a" and "be", which are hex.
func (k key) explain(err error) error {
	exit := exitStatus(err)
	return fail(exit, "key %s: %s\n%w", k.id, map[int]string{
		exitRejected:    "the KMS rejects the input: it was wrapped with another key, or this kind of key does not encrypt",
		exitNoKey:       "the key does not exist, is disabled, or is being deleted",
		exitUnavailable: "the KMS is unreachable or overloaded",
		exitDenied:      "access is denied: check the credentials, and that they may encrypt and decrypt with this key",
		1:               "the call failed; check the credentials and the region, and run this command by hand to see all of the error",
	}[exit], err)
}

func exitStatus(err error) int {
	// gocloud.dev leaves these errors of AWS unclassified, or takes a disabled key for a denial.
	if e, ok := errors.AsType[smithy.APIError](err); ok {
		switch e.ErrorCode() {
		case "AccessDeniedException", "AccessDenied", "UnrecognizedClientException", "InvalidSignatureException", "ExpiredTokenException":
			return exitDenied
		case "DisabledException":
			return exitNoKey
		case "IncorrectKeyException":
			return exitRejected
		case "ThrottlingException":
			return exitUnavailable
		}
	}
	switch gcerrors.Code(err) {
	case gcerrors.InvalidArgument:
		return exitRejected
	case gcerrors.NotFound, gcerrors.FailedPrecondition:
		return exitNoKey
	case gcerrors.PermissionDenied:
		return exitDenied
	case gcerrors.DeadlineExceeded, gcerrors.ResourceExhausted, gcerrors.Internal:
		return exitUnavailable
	}
	if _, ok := errors.AsType[*net.OpError](err); ok || status.Code(err) == codes.Unavailable {
		return exitUnavailable
	}
	if status.Code(err) == codes.Unauthenticated {
		return exitDenied
	}
	return 1
}
