package main

import (
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

func TestAFailureNamesItsFirstRow(t *testing.T) {
	failure := &client.ValuesError{Failed: map[int]wire.ItemError{2: {Error: "too old"}, 1: {Error: "damaged"}}}

	got := withRowID(failure, []int64{10, 20, 30}).Error()
	if want := "row 20: damaged"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
