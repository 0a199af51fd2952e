package msgpack

import (
	"bytes"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// newHandle configures the encoding. Structs are maps with sorted field names, so equal values have
// equal bytes. An unknown name is an error, so a field from a newer leader is never silently
// dropped.
func newHandle() *codec.MsgpackHandle {
	h := &codec.MsgpackHandle{}
	h.Canonical = true
	h.ErrorIfNoField = true
	h.WriteExt = true
	h.RawToString = false
	return h
}

// handle holds the MessagePack encoding options. It is built once and never changed, because
// package codec caches type information in it.
var handle = newHandle()

// Encode returns the canonical encoding of v.
func Encode(v any) ([]byte, error) {
	var buf bytes.Buffer
	if err := codec.NewEncoder(&buf, handle).Encode(v); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}

// Decode decodes exactly one value into v. It accepts only the bytes that Encode would write, which
// rules out trailing data, repeated names and any other non-canonical form. Errors are of type
// *stateerr.Corruption.
func Decode(b []byte, v any) (err error) {
	defer func() {
		// Package codec panics on some malformed input. Turn the panic into an error.
		if r := recover(); r != nil {
			err = stateerr.Corruptf("undecodable: %v", r)
		}
	}()
	if err := codec.NewDecoderBytes(b, handle).Decode(v); err != nil {
		return stateerr.Corruptf("undecodable: %v", err)
	}
	again, err := Encode(v)
	if err != nil {
		return stateerr.Corruptf("cannot re-encode: %v", err)
	}
	if !bytes.Equal(again, b) {
		return stateerr.Corruptf("not in canonical form")
	}
	return nil
}

// NewEncoder returns an encoder that writes a sequence of values to w.
func NewEncoder(w io.Writer) *codec.Encoder { return codec.NewEncoder(w, handle) }

// NewDecoder returns a decoder that reads a sequence of values from r.
func NewDecoder(r io.Reader) *codec.Decoder { return codec.NewDecoder(r, handle) }

// DecodeNext reads the next snapshot record into v. Errors are of type *stateerr.Corruption.
func DecodeNext(dec *codec.Decoder, v any) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = stateerr.Corruptf("undecodable: %v", r)
		}
	}()
	if err := dec.Decode(v); err != nil {
		return stateerr.Corruptf("snapshot record of type %T: %v", v, err)
	}
	return nil
}

// Equal reports whether two records have the same encoding.
func Equal(a, b any) bool {
	x, err := Encode(a)
	if err != nil {
		return false
	}
	y, err := Encode(b)
	return err == nil && bytes.Equal(x, y)
}
