package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
)

// readPIN returns the one line of a file, or "" if the file is empty. It rejects what can't be a PIN, because a token
// counts wrong ones. Its errors omit the path, in case that is the PIN itself.
func readPIN(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", fail(exitUsage, "cannot open the PIN file: %w", errors.Unwrap(err))
	}
	defer func() { _ = f.Close() }()

	text, err := io.ReadAll(io.LimitReader(f, maxPIN+1))
	if err != nil {
		return "", fail(exitUsage, "cannot read the PIN file: %w", errors.Unwrap(err))
	}
	decoded, complete := decodeText(text)
	pin := strings.Trim(decoded, "\r\n") // spaces can be part of a PIN
	if complete && pin == "" {
		return "", nil // there is nothing to protect, so /dev/null works too
	}

	if info, err := f.Stat(); err != nil || info.Mode().Perm()&0o027 != 0 {
		return "", fail(exitUsage, "other users have access to the PIN file; run chmod g-w,o= on it")
	}
	if !complete || len(text) > maxPIN || strings.ContainsFunc(pin, unicode.IsControl) {
		return "", fail(exitUsage, "the PIN file must contain only the PIN, as one line of plain text")
	}
	return pin, nil
}

// decodeText removes a byte order mark, and converts UTF-16, which Windows PowerShell writes. complete is false if
// such a file is truncated.
func decodeText(text []byte) (decoded string, complete bool) {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(text, []byte{0xff, 0xfe}):
		order = binary.LittleEndian
	case bytes.HasPrefix(text, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	default:
		return strings.TrimPrefix(string(text), "\ufeff"), true
	}
	if len(text)%2 != 0 {
		return "", false
	}

	var units []uint16
	for pair := range slices.Chunk(text[2:], 2) {
		units = append(units, order.Uint16(pair))
	}
	return string(utf16.Decode(units)), true
}
