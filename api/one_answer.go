package api

import (
	"encoding/base64"

	"github.com/signet-kms/signet/kms/transit"
)

// oneAnswer is the answer to an encrypt or decrypt of one item, which may be 20 MiB long.
// It writes itself, as batches do: an encoder would hold it three times.
type oneAnswer struct {
	result *transit.Result
	member func(b []byte, r *transit.Result) []byte // ends with a comma
}

func (a oneAnswer) appendData(b []byte) []byte {
	b = a.member(append(b, '{'), a.result)
	b[len(b)-1] = '}'
	return b
}

func (a oneAnswer) space() int {
	return 64 + len(a.result.Text) + base64.StdEncoding.EncodedLen(len(a.result.Plain))
}
