package rest

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// StandaloneError returns the error response for a request that no [Server] handles, and that therefore has no ID yet.
func StandaloneError(err error) (status int, body wire.ErrorBody) {
	status, code, texts := DescribeError(err)
	return status, wire.ErrorBody{Errors: texts, Code: code, Subcode: errs.Subcode(err), RequestID: newRequestID()}
}
