package tables

import (
	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// WriteTree writes a tree's records to a snapshot, in order.
func WriteTree[T any](enc *codec.Encoder, t *btree.Tree[*T]) (err error) {
	t.Root().Walk(func(_ []byte, v *T) bool {
		err = enc.Encode(v)
		return err != nil
	})
	return err
}

// ReadTree reads count records into a tree. Error: *stateerr.Corruption.
func ReadTree[T any](dec *codec.Decoder, count int, tx *btree.Txn[*T], path func(*T) []byte) error {
	for range count {
		v := new(T)
		if err := msgpack.DecodeNext(dec, v); err != nil {
			return err
		}
		if _, repeated := tx.Insert(path(v), v); repeated {
			return stateerr.Corruptf("duplicate record of type %T", v)
		}
	}
	return nil
}
