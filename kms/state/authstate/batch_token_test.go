package authstate_test

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
)

func sampleBatchContent() (*authstate.Batch, []byte) {
	b := &authstate.Batch{
		Generation: 1, Recovered: 2, ApplicationCreated: 3, Expire: 60e9 + 4,
		Parent: "parent", Application: "shop", Path: "path", AppRole: "web", Policies: []string{"a", "b"},
	}
	return b, authstate.BatchContent(b, &authstate.Token{Created: 4, DisplayName: "name", Role: "ci", BoundCIDRs: []string{"::1"}, Meta: map[string]string{"y": "", "x": "1"}})
}

// Tokens and log entries outlive an upgrade, so the format is pinned.
func TestBatchContentFormat(t *testing.T) {
	t.Parallel()
	b, content := sampleBatchContent()
	const caller = "01" + "0000000000000001" + "0000000000000002" + "0000000000000003" + "0000000df8475804" +
		"06706172656e74" + "0473686f70" + "0470617468" + "03776562" + "00" + "0201610162"
	const rest = "0000000000000004" + "046e616d65" + "026369" + "01033a3a31" + "0401780131017900"
	if hex.EncodeToString(b.Encode()) != caller || hex.EncodeToString(content) != caller+rest {
		t.Errorf("the encoding changed: %x", content)
	}
	hash := bytes.Repeat([]byte{0xab}, 32)
	got := authstate.BatchToken(content, hash)
	if got == nil || !reflect.DeepEqual(got.Batch(), b) || !reflect.DeepEqual(authstate.DecodeBatch(b.Encode()), b) {
		t.Fatalf("got %+v", got)
	}
	if got.TTL != 60 || string(got.Parent) != "parent" || got.Role != "ci" || got.Meta["x"] != "1" || got.PolicySet() != "a\x00b" || got.Renewable || !authstate.IsBatchAccessor(got.Accessor) {
		t.Errorf("got %+v", got)
	}
	for n := range content {
		if authstate.BatchToken(content[:n], hash) != nil {
			t.Errorf("%d of %d bytes are accepted", n, len(content))
		}
	}
	if authstate.BatchToken(append(content, 0), hash) != nil {
		t.Error("a trailing byte is accepted")
	}
	if authstate.IsBatchCaller(hash) || !authstate.IsBatchCaller(new(authstate.Batch).Encode()) {
		t.Error("a hash and an encoded Batch are confused")
	}
}

func FuzzDecodeBatch(f *testing.F) {
	b, content := sampleBatchContent()
	f.Add(b.Encode())
	f.Add(content)
	f.Add(append(b.Encode()[:33], 0x80, 0, 0, 0, 0, 0)) // a length that is not in its shortest form
	f.Fuzz(func(t *testing.T, in []byte) {
		authstate.BatchToken(in, make([]byte, 32))
		if b := authstate.DecodeBatch(in); b != nil && !bytes.Equal(b.Encode(), in) {
			t.Errorf("%x encodes to %x", in, b.Encode())
		}
	})
}
