package api

import (
	"encoding/base64"

	"github.com/signet-kms/signet/kms/transit"
)

// singleResponse is the response to a non-batch transit operation. It is encoded by hand because it
// is frequent, and because it can be 20 MiB long, of which the JSON encoder would keep three copies.
type singleResponse struct {
	result *transit.Result
	member func(b []byte, r *transit.Result) []byte // appends the result's fields and a trailing comma
}

func (a singleResponse) AppendData(b []byte) []byte {
	b = a.member(append(b, '{'), a.result)
	b[len(b)-1] = '}'
	return b
}

func (a singleResponse) SizeHint() int {
	return 64 + len(a.result.Text) + base64.StdEncoding.EncodedLen(len(a.result.Plain))
}
