package transitcmd

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// A stream opens only whole and unchanged, also where it is cut between two segments.
func TestStreamOpensOnlyWhole(t *testing.T) {
	t.Parallel()
	const tinkHeader, tag = 1 + dataKeySize + 7, 16
	for _, size := range []int{0, 1, streamSegment - tinkHeader - tag, 2*streamSegment + 5} {
		plaintext := bytes.Repeat([]byte{7}, size)
		var sealed bytes.Buffer
		header, dataKey := streamHeader{streamV2, bindAAD, "vault:v1:x"}, make([]byte, dataKeySize)
		if err := writeStream(&sealed, header, dataKey, func(w io.Writer) error {
			_, err := w.Write(plaintext)
			return err
		}); err != nil {
			t.Fatal(err)
		}
		open := func(stream []byte) ([]byte, error) {
			path := filepath.Join(t.TempDir(), "stream")
			if err := os.WriteFile(path, stream, 0o600); err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			c := &cli.Env{Stdout: &out}
			in, err := c.OpenInput(path)
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()
			h, err := readStreamHeader(in)
			if err == nil {
				err = decryptStream(t.Context(), &output{c: c, path: new("")}, in, h, dataKey)
			}
			return out.Bytes(), err
		}
		whole, line := sealed.Bytes(), len(header.line())
		if got, err := open(whole); err != nil || !bytes.Equal(got, plaintext) {
			t.Fatalf("%d bytes: got %d, %v", size, len(got), err)
		}
		flipped := bytes.Clone(whole)
		flipped[len(flipped)-1] ^= 1
		damaged := [][]byte{flipped, append(bytes.Clone(whole), 0)}
		for _, end := range []int{line - 1, line, line + tinkHeader, line + streamSegment, line + streamSegment + 1, line + 2*streamSegment, len(whole) - 1} {
			if end < len(whole) {
				damaged = append(damaged, whole[:end])
			}
		}
		for _, stream := range damaged {
			if got, err := open(stream); !errors.Is(err, errStreamDamaged) || len(got) != 0 {
				t.Errorf("%d of %d bytes: got %d bytes, %v", len(stream), len(whole), len(got), err)
			}
		}
	}
}

func TestParseSubject(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"CN=web,O=Acme": "CN=web,O=Acme", "/O=Acme/CN=web": "CN=web,O=Acme", "cn = web, o = Acme": "CN=web,O=Acme",
		`/O=Acme, Inc/CN=a\/b`: `CN=a/b,O=Acme\, Inc`, `O=Acme\, Inc`: `O=Acme\, Inc`, "CN=a/b": "CN=a/b",
		"web": "", "CN=": "", "X=1": "", "O=Acme, Inc": "", "CN=web/O=Acme": "", "/CN=web,O=Acme": "", `CN="web"`: "", "CN=a+O=b": "", `CN=\C3\A9`: "",
	} {
		if got, err := parseSubject(text); (err != nil) != (want == "") || got.String() != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
}
