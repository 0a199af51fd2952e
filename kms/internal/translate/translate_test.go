package translate

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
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
