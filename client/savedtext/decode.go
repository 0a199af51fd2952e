package savedtext

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// Errors returned by Decode.
var (
	ErrBinary = errors.New("it is binary data, not text")
	ErrUTF16  = errors.New("it is truncated UTF-16")
)

// Decode converts raw to UTF-8 without a byte order mark. It accepts UTF-8, and UTF-16 (as written
// by PowerShell) in either byte order, with or without a mark. For other encodings, the error gives
// the position of the first invalid character. The result may alias raw.
func Decode(raw []byte) ([]byte, error) {
	if order, rest := utf16Order(raw); order != nil {
		return decode16(rest, order)
	}
	text := bytes.TrimPrefix(raw, []byte("\xef\xbb\xbf"))
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, ErrBinary
	}
	if at := firstInvalidUTF8(text); at >= 0 {
		line, column := Position(text, at)
		return nil, fmt.Errorf("line %d, column %d: a character is not in UTF-8: save the file as UTF-8", line, column)
	}
	return text, nil
}

// utf16Order detects UTF-16. It returns the byte order and the text without its byte order mark.
// The order is nil if raw is not UTF-16.
func utf16Order(raw []byte) (binary.ByteOrder, []byte) {
	switch {
	case len(raw) < 2:
		return nil, raw
	case raw[0] == 0xff && raw[1] == 0xfe:
		return binary.LittleEndian, raw[2:]
	case raw[0] == 0xfe && raw[1] == 0xff:
		return binary.BigEndian, raw[2:]
	case len(raw) < 4:
		return nil, raw
	// Without a byte order mark, recognise UTF-16 by its ASCII characters: every other byte is 0.
	case raw[0] != 0 && raw[1] == 0 && raw[2] != 0 && raw[3] == 0:
		return binary.LittleEndian, raw
	case raw[0] == 0 && raw[1] != 0 && raw[2] == 0 && raw[3] != 0:
		return binary.BigEndian, raw
	}
	return nil, raw
}

func decode16(raw []byte, order binary.ByteOrder) ([]byte, error) {
	if len(raw)%2 != 0 {
		return nil, ErrUTF16
	}
	units := make([]uint16, len(raw)/2)
	defer clear(units)
	for i := range units {
		units[i] = order.Uint16(raw[2*i:])
	}
	text := make([]byte, 0, len(raw))
	for _, r := range utf16.Decode(units) {
		if r == 0 || r == utf8.RuneError {
			clear(text)
			return nil, ErrBinary
		}
		text = utf8.AppendRune(text, r)
	}
	return text, nil
}

// firstInvalidUTF8 returns the offset of the first invalid UTF-8 sequence, or -1 if there is none.
func firstInvalidUTF8(text []byte) int {
	if utf8.Valid(text) {
		return -1
	}
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size == 1 {
			return i
		}
		i += size
	}
	return -1
}

// Position converts a byte offset to a 1-based line and column. Columns count characters.
func Position(text []byte, at int) (line, column int) {
	before := text[:min(max(at, 0), len(text))]
	begins := bytes.LastIndexByte(before, '\n') + 1
	return bytes.Count(before, []byte("\n")) + 1, utf8.RuneCount(before[begins:]) + 1
}
