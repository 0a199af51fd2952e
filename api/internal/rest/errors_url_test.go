package rest

import (
	"testing"

	"github.com/signet-kms/signet/kms/errs"
)

func TestErrorsHideTheCredentialsOfURLs(t *testing.T) {
	t.Parallel()
	_, _, texts := DescribeError(errs.Errorf(errs.BadRequest, "can't use https://ann:pw@idp.example/keys?key=k"))

	const want = "can't use https://[redacted]@idp.example/keys?[redacted]"
	if texts[0] != want {
		t.Errorf("the message is %q, want %q", texts[0], want)
	}
}
