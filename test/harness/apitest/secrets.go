package apitest

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// minSecret is the minimum length in bytes of a secret to scan for. Shorter ones, such as "root",
// would match by chance.
const minSecret = 16

// Scanner searches for leaked secrets: raw, in upper- and lower-case hex, and in both base64
// alphabets at every alignment.
type Scanner struct {
	patterns map[uint64][]pattern // first eight bytes → patterns that start with them
	begins   [1 << 16]bool        // set of the patterns' two-byte prefixes, used to skip most map lookups
}

type pattern struct {
	bytes []byte
	label string // describes the secret and its encoding without revealing it
}

// Add adds a secret to search for. Matches are reported with label.
func (s *Scanner) Add(label string, secret []byte) {
	if len(secret) < minSecret {
		return
	}
	s.add(label+", raw", secret)
	lower := hex.EncodeToString(secret)
	s.add(label+", hex", []byte(lower))
	s.add(label+", upper-case hex", []byte(strings.ToUpper(lower)))
	for before := range 3 {
		s.add(label+", base64", inBase64(base64.RawStdEncoding, secret, before))
		s.add(label+", base64url", inBase64(base64.RawURLEncoding, secret, before))
	}
}

func (s *Scanner) add(label string, b []byte) {
	if s.patterns == nil {
		s.patterns = map[uint64][]pattern{}
	}
	head := binary.LittleEndian.Uint64(b)
	s.begins[uint16(head)] = true
	if !slices.ContainsFunc(s.patterns[head], func(p pattern) bool { return bytes.Equal(p.bytes, b) }) {
		s.patterns[head] = append(s.patterns[head], pattern{b, label})
	}
}

// inBase64 returns the characters that secret produces inside a longer base64 text. The last
// argument is the number of bytes that precede secret. Characters at either end that also depend on
// neighbouring bytes are left out.
func inBase64(enc *base64.Encoding, secret []byte, before int) []byte {
	text := enc.EncodeToString(append(make([]byte, before), secret...))
	head := (before*8 + 5) / 6             // skip characters that include preceding bits
	tail := (before + len(secret)) * 8 / 6 // stop before a character that includes following bits
	return []byte(text[head:tail])
}

// Find returns the labels of the secrets in content. It also searches with line breaks removed, to
// cover formats such as PEM.
func (s *Scanner) Find(content []byte) []string {
	found := s.find(content)
	whole := content
	for _, breaking := range []string{"\n", "\r", `\n`, `\r`} {
		whole = bytes.ReplaceAll(whole, []byte(breaking), nil)
	}
	if len(whole) == len(content) {
		return found
	}
	for _, label := range s.find(whole) {
		if !slices.Contains(found, label) {
			found = append(found, label)
		}
	}
	return found
}

// find is exempt from race detection, which would make the scan after every test ten times slower.
// The exemption is safe because find reads no shared memory.
//
//go:norace
func (s *Scanner) find(content []byte) []string {
	var found []string
	for i := 0; i+8 <= len(content); i++ {
		if !s.begins[uint16(content[i])|uint16(content[i+1])<<8] {
			continue
		}
		for _, p := range s.patterns[binary.LittleEndian.Uint64(content[i:])] {
			if bytes.HasPrefix(content[i:], p.bytes) && !slices.Contains(found, p.label) {
				found = append(found, p.label)
			}
		}
	}
	return found
}

// Files searches the names and contents of all files under dirs.
func (s *Scanner) Files(dirs ...string) (found []string, files int, err error) {
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) {
				return nil // a running node deleted the file during the walk
			}
			if err != nil {
				return err
			}
			for _, label := range s.Find([]byte(path)) {
				found = append(found, fmt.Sprintf("%s in the name of a file", label))
			}
			if !d.Type().IsRegular() {
				return nil
			}
			content, err := os.ReadFile(path)
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			if zipped, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
				inside, _ := io.ReadAll(zipped) // ignore the error: a truncated file is scanned as far as it can be read
				content = append(content, inside...)
			}
			files++
			for _, label := range s.Find(content) {
				found = append(found, fmt.Sprintf("%s in %s", label, path))
			}
			return err
		})
		if err != nil {
			return found, files, err
		}
	}
	return found, files, nil
}

func randomHex(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // crypto/rand never returns an error
	return hex.EncodeToString(b)
}
