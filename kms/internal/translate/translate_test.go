package translate

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
)

func TestUnknownErrorsAreInternal(t *testing.T) {
	t.Parallel()
	if errs.Code(errors.New("pq: password is hunter2")) != "internal" || errs.Code(nil) != "" {
		t.Fatal("wrong code for nil or an unknown error")
	}
	for _, tr := range translations {
		e := tr.to
		if errs.Code(fmt.Errorf("wrapped: %w", e)) != e.Code() {
			t.Errorf("%s does not survive wrapping", e.Code())
		}
		if got := Error(fmt.Errorf("wrapped: %w", e)); !errors.Is(got, e) {
			t.Errorf("translate lost %s", e.Code())
		}
	}
	for _, tr := range translations {
		err := Error(fmt.Errorf("details: %w", tr.from))
		if !errors.Is(err, tr.to) || !strings.Contains(err.Error(), "details") {
			t.Errorf("%v became %v", tr.from, err)
		}
	}
}

func TestErrorKeepsTheField(t *testing.T) {
	t.Parallel()
	err := Error(errs.InField("key_size", keyring.ErrKeySize))
	if !errors.Is(err, errs.BadRequest) || errs.Field(err) != "key_size" {
		t.Errorf("got %v in the field %q", err, errs.Field(err))
	}
}
