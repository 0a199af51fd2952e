package errs

import (
	"errors"
	"fmt"
	"testing"
)

func TestInField(t *testing.T) {
	if err := InField("ttl", nil); err != nil {
		t.Errorf("InField of nil = %v", err)
	}
	cause := Errorf(Unsupported, "not here")
	for want, err := range map[string]error{
		"":                InField("", cause),
		"ttl":             Stale(InField("ttl", cause)),
		"claims.required": InField("claims", fmt.Errorf("%w", InField("required", cause))),
	} {
		if got := Field(err); got != want {
			t.Errorf("Field = %q, want %q", got, want)
		}
		if err.Error() != cause.Error() || Code(err) != Code(cause) || !errors.Is(err, Unsupported) {
			t.Errorf("the field %q changed the error to %v (%s)", want, err, Code(err))
		}
	}
}
