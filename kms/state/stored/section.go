package stored

import (
	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Section is one run of records in a snapshot. Their number is in the snapshot's header.
type Section struct {
	Len   int
	Write func(*codec.Encoder) error
	// Read fills the empty table that the Section was made from. Errors are of type *stateerr.Corruption.
	Read func(dec *codec.Decoder, count int) error
}

// Records returns the Section for a tree of records, each stored under the given path. index, if not
// nil, first sees each record that was read, to check it and to rebuild the indexes, which snapshots omit.
func Records[T any](tree *btree.Txn[*T], path func(*T) []byte, index func(*T) error) Section {
	write := func(enc *codec.Encoder) (err error) {
		btree.Walk(tree.Root(), func(_ []byte, v *T) bool {
			err = enc.Encode(v)
			return err != nil
		})
		return err
	}
	read := func(dec *codec.Decoder, count int) error {
		for range count {
			v := new(T)
			if err := msgpack.DecodeNext(dec, v); err != nil {
				return err
			}
			if index != nil {
				if err := index(v); err != nil {
					return err
				}
			}
			if _, repeated := tree.Insert(path(v), v); repeated {
				return stateerr.Corruptf("duplicate record of type %T", v)
			}
		}
		return nil
	}
	return Section{tree.Len(), write, read}
}
