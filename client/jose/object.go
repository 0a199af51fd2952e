package jose

import (
	"bytes"
	"errors"
	"io"

	"github.com/go-json-experiment/json/jsontext"
)

// readHeader enforces the header limits and passes each member of the header to the callback. It
// returns ErrMalformed or the callback's error.
func readHeader(raw []byte, member func(name []byte, value jsontext.Value) error) error {
	if fault := headerOverLimit(raw); fault != "" {
		return malformed("its header " + fault)
	}
	known, err := readObject(raw, maxHeaderDepth, member)
	if !known && err == nil {
		err = malformed("its header must be one JSON object in UTF-8, without duplicate fields")
	}
	return err
}

// readObject passes each member of a JSON object to the callback, and stops at the callback's first
// error. Escape sequences in the name are decoded. The callback must not retain its arguments.
//
// readObject returns false if the input is not an object, is not UTF-8, has duplicate names at any
// level, exceeds the depth limit or has trailing data.
func readObject(raw []byte, depth int, member func(name []byte, value jsontext.Value) error) (ok bool, err error) {
	if !withinDepth(raw, depth) {
		return false, nil
	}
	// By default the decoder rejects invalid UTF-8, unpaired surrogates and duplicate names.
	dec := jsontext.NewDecoder(bytes.NewBuffer(raw))
	if dec.PeekKind() != '{' {
		return false, nil
	}
	if _, err := dec.ReadToken(); err != nil {
		return false, nil
	}
	var scratch []byte
	for dec.PeekKind() == '"' {
		quoted, err := dec.ReadValue()
		if err != nil {
			return false, nil
		}
		// Copy the name, because the next read invalidates it.
		scratch = append(scratch[:0], quoted...)
		name, ok := stringValue(scratch)
		if !ok {
			return false, nil
		}
		value, err := dec.ReadValue()
		if err != nil {
			return false, nil
		}
		if err := member(name, value); err != nil {
			return true, err
		}
	}
	// Consume the object's closing brace.
	if _, err := dec.ReadToken(); err != nil {
		return false, nil
	}
	_, err = dec.ReadToken()
	return errors.Is(err, io.EOF), nil
}

// withinDepth reports whether objects and arrays nest at most depth levels. It does not recurse, so
// it can reject overly deep input before the decoder sees it.
func withinDepth(raw []byte, depth int) bool {
	level, quoted := 0, false
	for i := 0; i < len(raw); i++ {
		switch c := raw[i]; {
		case quoted && c == '\\':
			i++ // skip the escaped character, which may be a quote
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			if level++; level > depth {
				return false
			}
		case c == '}' || c == ']':
			level--
		}
	}
	return true
}

// stringValue unquotes a JSON string that the decoder has validated. The result may alias value.
func stringValue(value jsontext.Value) ([]byte, bool) {
	if len(value) < 2 || value[0] != '"' {
		return nil, false
	}
	if bytes.IndexByte(value, '\\') < 0 {
		return value[1 : len(value)-1], true
	}
	text, err := jsontext.AppendUnquote(nil, value)
	return text, err == nil
}

// readArray passes each element of a JSON array to the callback. It returns false if the input is
// not an array, if the array's length exceeds the limit, or if the callback returns false.
func readArray(raw []byte, limit int, item func(value jsontext.Value) bool) bool {
	dec := jsontext.NewDecoder(bytes.NewBuffer(raw))
	if dec.PeekKind() != '[' {
		return false
	}
	if _, err := dec.ReadToken(); err != nil {
		return false
	}
	for n := 0; dec.PeekKind() != ']'; n++ {
		value, err := dec.ReadValue()
		if err != nil || n == limit || !item(value) {
			return false
		}
	}
	return true
}
