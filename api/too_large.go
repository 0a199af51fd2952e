package api

import (
	"errors"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/kms/errs"
)

// nameLargestField explains a write that does not fit into a raft entry, and returns other errors unchanged. The
// field's name comes from the request's type, never from the caller.
func nameLargestField(err error, request any) error {
	if _, tooLarge := errors.AsType[*errs.TooLargeToStore](err); !tooLarge {
		return err
	}
	var fields map[string]jsontext.Value
	if text, failed := json.Marshal(request); failed != nil || json.Unmarshal(text, &fields) != nil || len(fields) == 0 {
		return err
	}
	largest := ""
	for name, value := range fields {
		if len(value) > len(fields[largest]) {
			largest = name
		}
	}
	return errs.Errorf(errs.BadRequest, "%v; the largest field of this request is '%s', with %d bytes", err, largest, len(fields[largest]))
}
