package authstate

import (
	"bytes"
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func TestFormat1RejectsAHashOfAnotherLength(t *testing.T) {
	t.Parallel()
	for _, length := range []int{0, 3, 31, 32, 33} {
		record, err := msgpack.Encode(&Token{Hash: make([]byte, length), Accessor: "acc", Role: "r"})
		if err != nil {
			t.Fatal(err)
		}
		tx, _ := withGroupedTokens(0)
		err = tx.readTokens(msgpack.NewDecoder(bytes.NewReader(record)), 1, 1, func(tasks ...func()) {
			for _, task := range tasks {
				task()
			}
		})
		var corruption *stateerr.Corruption
		if length == 32 && err != nil || length != 32 && !errors.As(err, &corruption) {
			t.Errorf("a hash of %d bytes: %v", length, err)
		}
	}
}
