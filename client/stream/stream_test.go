package stream

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/secrettest"
)

// testKey is a derived key with two versions. TestStreams in cmd/signet covers the other key types, forgeries, and the
// files of earlier releases.
var testKey = Key{Name: "files", Context: "acme", AssociatedData: "backup", Version: 1}

func TestMain(m *testing.M) {
	if err := daemon.ExportBinary(); err != nil {
		log.Fatal(err)
	}
	node, err := signettest.New()
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	testKey.Transit = node.Client.Transit("")
	req := wire.KeyCreateRequest{Type: wire.KeyAES256GCM, Derived: wire.BoolOf(true)}
	if _, err := testKey.Transit.CreateKey(context.Background(), testKey.Name, req); err != nil {
		log.Panic(err)
	}
	if _, err := testKey.Transit.RotateKey(context.Background(), testKey.Name); err != nil {
		log.Panic(err)
	}
	m.Run()
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	wantError(t, err, nil)
}

func encrypt(t *testing.T, plaintext []byte) []byte {
	t.Helper()
	var encrypted bytes.Buffer
	w, err := NewWriter(t.Context(), &encrypted, testKey)
	check(t, err)

	_, err = w.Write(plaintext)
	check(t, err)
	check(t, w.Close())
	return encrypted.Bytes()
}

// decrypt also checks that a reader's error doesn't go away.
func decrypt(t *testing.T, src io.Reader) ([]byte, error) {
	t.Helper()
	r, err := NewReader(t.Context(), src, testKey)
	if err != nil {
		return nil, err
	}

	plaintext, err := io.ReadAll(r)
	_, again := io.ReadAll(r)
	wantError(t, again, err)
	return plaintext, err
}

// A stream opens only whole and unchanged, also where it is cut between two segments.
func TestStreamOpensOnlyWhole(t *testing.T) {
	const tinkHeader, tag = 1 + dataKeySize + 7, 16

	for _, size := range []int{0, 1, segmentSize - tinkHeader - tag, 2*segmentSize + 5} {
		plaintext := bytes.Repeat([]byte{7}, size)
		whole := encrypt(t, plaintext)
		got, err := decrypt(t, bytes.NewReader(whole))
		check(t, err)
		if !bytes.Equal(got, plaintext) {
			t.Fatalf("%d bytes decrypted to %d other bytes", size, len(got))
		}

		flipped := bytes.Clone(whole)
		flipped[len(flipped)-1] ^= 1
		damaged := [][]byte{flipped, append(bytes.Clone(whole), 0), whole[:len(whole)-1]}
		line := bytes.IndexByte(whole, '\n') + 1
		for _, offset := range []int{-1, 0, tinkHeader, segmentSize, segmentSize + 1, 2 * segmentSize} {
			if line+offset < len(whole) {
				damaged = append(damaged, whole[:line+offset])
			}
		}

		for _, stream := range damaged {
			if _, err := decrypt(t, bytes.NewReader(stream)); !errors.Is(err, ErrDamaged) {
				t.Errorf("%d of %d bytes: got %v, want ErrDamaged", len(stream), len(whole), err)
			}
		}
	}
}

func TestRejectedHeaders(t *testing.T) {
	for text, want := range map[string]error{
		"":                                ErrNotStream,
		"vault:v1:AAAA\n":                 ErrNotStream,
		"signet-stream-v1 vault:v1:x\n":   ErrVersion1,
		"signet-stream-v3 x\n":            ErrUnsupported,
		"signet-stream-v2 aad x\r\n":      ErrConverted,
		"signet-stream-v2 other x\n":      ErrDamaged,
		"signet-stream-v2 aad vault:v1\n": client.ErrInvalidRequest,

		"signet-stream-v2 aad " + strings.Repeat("x", maxHeaderSize) + "\n": ErrDamaged,
	} {
		_, err := NewReader(t.Context(), strings.NewReader(text), testKey)
		wantError(t, err, want)
		_, err = Rewrap(t.Context(), strings.NewReader(text), testKey)
		wantError(t, err, want)
	}
}

func TestFailedSourceIsNotDamage(t *testing.T) {
	whole := encrypt(t, []byte("hello"))
	for _, end := range []int{3, bytes.IndexByte(whole, '\n') + 5, len(whole) - 1, len(whole)} {
		_, err := decrypt(t, io.MultiReader(bytes.NewReader(whole[:end]), iotest.ErrReader(io.ErrUnexpectedEOF)))
		wantError(t, err, io.ErrUnexpectedEOF)
	}
}

type failingWriter struct{ err error }

func (w *failingWriter) Write(p []byte) (int, error) { return len(p), w.err }

func TestFailedWriteNeverCompletesTheStream(t *testing.T) {
	dst := &failingWriter{}
	w, err := NewWriter(t.Context(), dst, testKey)
	check(t, err)

	dst.err = io.ErrShortWrite
	_, err = w.Write(make([]byte, 2*segmentSize))
	wantError(t, err, io.ErrShortWrite)

	dst.err = nil
	wantError(t, w.Close(), io.ErrShortWrite)
}

func TestRewrapAndReset(t *testing.T) {
	plaintext := []byte("a secret text")
	old := encrypt(t, plaintext)
	current := testKey
	current.Version = 0

	src, err := Rewrap(t.Context(), bytes.NewReader(old), current)
	check(t, err)
	rewrapped, err := io.ReadAll(src)
	check(t, err)
	if !bytes.HasPrefix(rewrapped, []byte("signet-stream-v2 aad vault:v2:")) {
		t.Errorf("the stream begins with %.30q, want key version 2", rewrapped)
	}

	r, err := NewReader(t.Context(), bytes.NewReader(rewrapped), testKey)
	check(t, err)
	check(t, iotest.TestReader(r, plaintext))
	secrettest.CheckHidden(t, r, string(plaintext))

	check(t, r.Reset(bytes.NewReader(rewrapped)))
	check(t, iotest.TestReader(r, plaintext))
	wantError(t, r.Reset(bytes.NewReader(old)), ErrDamaged)
}

func TestWriterIsRedacted(t *testing.T) {
	w, err := NewWriter(t.Context(), io.Discard, testKey)
	check(t, err)
	_, err = io.WriteString(w, "a secret text")
	check(t, err)

	secrettest.CheckHidden(t, w, "a secret text")
}
