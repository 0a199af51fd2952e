package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/client/wire"
)

// A Value is one input of [Transit.EncryptAll], [Transit.DecryptAll], or [Transit.RewrapAll]. Its strings may contain
// any bytes. A Value is redacted when you print or log it.
type Value struct {
	redact.Secret

	// Data is the plaintext to encrypt, or the ciphertext to decrypt or rewrap. An empty plaintext is encrypted like
	// any other, so leave out values that are missing, such as a database's NULLs.
	Data string
	// Context selects the key, if the transit key is derived. For any other key, it must be empty.
	Context string
	// AssociatedData is optional. It isn't stored in the ciphertext, and you need it again to decrypt or rewrap.
	AssociatedData string
}

// ValuesError lists every value that failed in a call such as [Transit.EncryptAll]. It contains none of their data. To
// get results for the other values, call again without the failed ones.
type ValuesError struct {
	Path   string                 // the request path, without /v1/
	Total  int                    // the number of values in the call
	Failed map[int]wire.ItemError // index of a value → why it failed
}

// Error returns a one-line message with the first few indexes, and the cause of the first failure.
func (e *ValuesError) Error() string {
	const mostShown = 5

	text := fmt.Sprintf("%s: %d of %d values failed", e.Path, len(e.Failed), e.Total)
	indexes := slices.Sorted(maps.Keys(e.Failed))
	if len(indexes) == 0 {
		return text
	}

	if len(indexes) > 1 {
		text += fmt.Sprintf(", starting with the indexes %v", indexes[:min(len(indexes), mostShown)])
	}
	return fmt.Sprintf("%s; index %d: %s", text, indexes[0], oneLine(e.Failed[indexes[0]].Error))
}

// EncryptAll encrypts any number of values with the key's current version, and returns their ciphertexts in the same
// order.
//
// It returns either a result for every value, or no results and an error. The error is a [*ValuesError] if the server
// rejected some values, or reported that it ignored their context or associated data. If a whole request fails, the
// call stops and wraps that request's error. The server stores no values, so you can always call again.
//
// The values are sent in batches of at most 250 values and 512 KiB, four batches at a time, so the memory that the call
// needs besides its input and results is bounded. A larger value, of up to about 24 MiB, is sent alone.
// [Config.Timeout] applies to each batch, and ctx to the whole call. The call can't be used inside [Wrap].
//
// Unlike Signet, Vault doesn't report that it ignored a context, so check that a Vault key is derived.
func (t Transit) EncryptAll(ctx context.Context, key string, values []Value) ([]string, error) {
	// A plaintext counts as large as its ciphertext, so that whatever is encrypted also fits a request to decrypt it.
	const prefixNonceAndTag = 96

	return t.processAll(ctx, "encrypt", key, valuesJob{
		count:       len(values),
		value:       func(i int) Value { return values[i] },
		encodedSize: func(n int) int { return base64.StdEncoding.EncodedLen(n) + prefixNonceAndTag },
		item:        func(data string) valueItem { return valueItem{Plaintext: wire.BytesOf([]byte(data))} },
		output:      valueResult.ciphertext,
	})
}

// DecryptAll decrypts any number of ciphertexts, and returns their plaintexts in the same order. It sends batches and
// reports failures as [Transit.EncryptAll] does, so an empty result always means that the plaintext is empty.
func (t Transit) DecryptAll(ctx context.Context, key string, values []Value) ([]string, error) {
	return t.processAll(ctx, "decrypt", key, ciphertextsJob(values, valueResult.plaintext))
}

// RewrapAll re-encrypts any number of ciphertexts with the key's current version, and returns the new ciphertexts in
// the same order. It sends batches and reports failures as [Transit.EncryptAll] does.
func (t Transit) RewrapAll(ctx context.Context, key string, values []Value) ([]string, error) {
	return t.processAll(ctx, "rewrap", key, ciphertextsJob(values, valueResult.ciphertext))
}

// HMACAll computes the HMAC-SHA256 of any number of inputs, and returns the HMACs in the same order. It sends batches
// and reports failures as [Transit.EncryptAll] does.
//
// You must name a key version, because each version computes different HMACs, and a search index would otherwise stop
// matching after a rotation. HMACs have neither a context nor associated data, even with a derived key. To separate
// tenants, make the tenant's ID part of each input.
func (t Transit) HMACAll(ctx context.Context, key string, version int, inputs []string) ([]string, error) {
	if version < 1 {
		return nil, errors.New("HMACAll needs a key version of 1 or higher, so that a rotation can't change its HMACs")
	}

	prefix := fmt.Sprintf("vault:v%d:", version)
	return t.processAll(ctx, "hmac", key, valuesJob{
		count:       len(inputs),
		keyVersion:  version,
		value:       func(i int) Value { return Value{Data: inputs[i]} },
		encodedSize: base64.StdEncoding.EncodedLen,
		item:        func(data string) valueItem { return valueItem{Input: wire.BytesOf([]byte(data))} },
		output:      func(r valueResult) (string, bool) { return r.HMAC, strings.HasPrefix(r.HMAC, prefix) },
	})
}

func ciphertextsJob(values []Value, output func(valueResult) (string, bool)) valuesJob {
	return valuesJob{
		count:       len(values),
		value:       func(i int) Value { return values[i] },
		encodedSize: func(n int) int { return n },
		// Invalid UTF-8 would keep the whole batch from being encoded. This way, the server rejects only that value.
		item:   func(data string) valueItem { return valueItem{Ciphertext: strings.ToValidUTF8(data, "?")} },
		output: output,
	}
}

// valueItem has the fields of a batch item for all four operations.
type valueItem struct {
	Plaintext      wire.Bytes `json:"plaintext,omitzero"`
	Ciphertext     string     `json:"ciphertext,omitzero"`
	Input          wire.Bytes `json:"input,omitzero"`
	Context        []byte     `json:"context,omitempty"`
	AssociatedData []byte     `json:"associated_data,omitempty"`
}

// valueResult has the fields of a batch result for all four operations.
type valueResult struct {
	Plaintext  wire.Bytes `json:"plaintext"`
	Ciphertext string     `json:"ciphertext"`
	HMAC       string     `json:"hmac"`
	wire.ItemError
}

func (r valueResult) ciphertext() (string, bool) { return r.Ciphertext, r.Ciphertext != "" }

func (r valueResult) plaintext() (string, bool) {
	plaintext, err := r.Plaintext.Value()
	return string(plaintext), r.Plaintext.IsSet() && err == nil
}
