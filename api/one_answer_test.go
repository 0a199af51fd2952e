package api

import (
	"bytes"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

// What writes itself is what the wire types say.
func TestOneAnswerIsTheWireType(t *testing.T) {
	r := &transit.Result{Text: "vault:v7:AAAA", Version: 7}
	plain := &transit.Result{Plain: []byte{0xff, 0}}
	for _, c := range []struct {
		wire any
		own  oneAnswer
	}{
		{&wire.EncryptData{Ciphertext: r.Text, KeyVersion: 7}, oneAnswer{r, versionedMember("ciphertext")}},
		{&wire.DecryptData{Plaintext: wire.BytesOf(plain.Plain)}, oneAnswer{plain, plaintextMember}},
		{&wire.DecryptData{}, oneAnswer{&transit.Result{}, plaintextMember}},
	} {
		want, err := json.Marshal(wire.Envelope[any]{RequestID: "r-1", Data: c.wire})
		if err != nil {
			t.Fatal(err)
		}
		if got := appendEnvelope(c.own, "r-1", nil); !bytes.Equal(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
