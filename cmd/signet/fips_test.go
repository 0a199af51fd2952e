package main

import (
	"strings"
	"testing"
)

func TestOnlyFIPSPanicsBecomeErrors(t *testing.T) {
	t.Parallel()
	err := catchFIPSPanic(func() error { panic("crypto/sha1: use of SHA-1 is not allowed in FIPS 140-only mode") })
	if err == nil || !strings.Contains(err.Error(), "SHA-1") {
		t.Errorf("got %v, want an error that names the algorithm", err)
	}

	defer func() {
		if recover() == nil {
			t.Error("another panic was hidden")
		}
	}()
	_ = catchFIPSPanic(func() error { panic("a bug") })
}
