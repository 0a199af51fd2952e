package jwtapi

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestSearchForEmptyFieldsStopsAtTheBatchLimit(t *testing.T) {
	t.Parallel()
	body := `{"batch_input":[` + strings.Repeat(`{},`, wire.MaxBatch) + `{}]}`

	_, empty, err := findEmptyFields([]byte(body))
	if err != nil {
		t.Fatal(err)
	}
	if !errors.Is(empty.err, wire.ErrBatchTooLong) {
		t.Errorf("got %v, want %v", empty.err, wire.ErrBatchTooLong)
	}
}
