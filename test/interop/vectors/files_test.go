//go:build slow

package vectors

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/wycheproof"
)

// group holds the fields of a test group, for all the schemas that are used here.
type group struct {
	KeySize         int // in bits
	IVSize, TagSize int // in bits
	SHA, MGFSHA     string
	SLen            int

	PublicKeyPEM    string
	PublicKeyDER    hexBytes
	PrivateKeyPKCS8 hexBytes
	PublicKey       keyParts
	PrivateKey      keyParts

	Tests []testCase

	algorithm string // of the file, such as HMACSHA256
}

type keyParts struct {
	Curve           string
	PublicExponent  hexBytes
	OtherPrimeInfos []json.RawMessage
}

type testCase struct {
	TcID            int
	Comment, Result string
	Flags           []string

	Key, IV, AAD, Label hexBytes
	Msg, CT, Sig, Tag   hexBytes
}

// The values of testCase.Result. An acceptable vector may be accepted or refused.
const (
	valid      = "valid"
	invalid    = "invalid"
	acceptable = "acceptable"
)

type hexBytes []byte

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode(nil, text)
	return err
}

// readVectors returns the vectors of all families. For a sample it keeps the first of each kind in
// each file: vectors are of one kind if they agree in result, flags, key type and deviation.
func readVectors(t *testing.T, sample bool) []*vector {
	t.Helper()
	var all []*vector
	for _, f := range families() {
		for _, name := range fileNames(t, f.files) {
			seen := map[string]bool{}
			for _, g := range readGroups(t, name) {
				for _, c := range g.Tests {
					v := f.build(&g, &c)
					if v == nil {
						continue
					}
					v.family, v.result, v.name = f.name, c.Result, fmt.Sprintf("%s, tcId %d (%s)", name, c.TcID, c.Comment)
					kind := fmt.Sprint(c.Result, c.Flags, v.key.typ, v.deviation)
					if !sample || !seen[kind] {
						all = append(all, v)
					}
					seen[kind] = true
				}
			}
		}
	}
	return all
}

// fileNames expands patterns, which are separated by spaces and lack the suffix of the files.
func fileNames(t *testing.T, patterns string) (names []string) {
	t.Helper()
	for pattern := range strings.FieldsSeq(patterns) {
		found, err := fs.Glob(wycheproof.Vectors(t), pattern+"_test.json")
		if err != nil || len(found) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		names = append(names, found...)
	}
	return names
}

func readGroups(t *testing.T, name string) []group {
	t.Helper()
	raw, err := fs.ReadFile(wycheproof.Vectors(t), name)
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Algorithm     string
		NumberOfTests int
		TestGroups    []group
	}
	if err := json.Unmarshal(raw, &file); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	count := 0
	for i := range file.TestGroups {
		file.TestGroups[i].algorithm = file.Algorithm
		count += len(file.TestGroups[i].Tests)
	}
	if count != file.NumberOfTests {
		t.Fatalf("%s: read %d of %d vectors", name, count, file.NumberOfTests)
	}
	return file.TestGroups
}
