package grant

import (
	"bytes"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// ClientSection returns the clients of a snapshot.
func (x Txn) ClientSection() stored.Section {
	return stored.Records(x.clients, func(c *Client) []byte { return pathOf(c.Issuer, c.Name) }, nil)
}

// GrantSection returns the grants of a snapshot: each one's path, then its packed bytes.
func (x Txn) GrantSection() stored.Section {
	return stored.Section{Len: x.grants.Len(), Write: x.writeGrants, Read: x.readGrants}
}

func (x Txn) writeGrants(enc *codec.Encoder) (err error) {
	btree.Walk(x.grants.Root(), func(path []byte, p packed) bool {
		if err = enc.Encode(path); err == nil {
			err = enc.Encode([]byte(p))
		}
		return err != nil
	})
	return err
}

func (x Txn) readGrants(dec *codec.Decoder, count int) error {
	for range count {
		var path, value []byte
		if err := msgpack.DecodeNext(dec, &path); err != nil {
			return err
		}
		if err := msgpack.DecodeNext(dec, &value); err != nil {
			return err
		}
		if err := packed(value).check(); err != nil {
			return err
		}
		if slash := bytes.IndexByte(path, '/'); slash < 1 || len(path) != slash+1+KeySize || x.put(path, value) {
			return stateerr.Corruptf("a grant's key is malformed or repeated")
		}
	}
	return nil
}
