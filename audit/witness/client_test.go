package witness

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

const (
	text   = "signet/c/n1/0a\n7\nAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n"
	signed = text + "\n— signet/c/n1/0a AAAAAAAA\n" // a witness's client does not check the log's signature
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func signer(seed byte) *torchwood.CosignatureSigner {
	return must(torchwood.NewCosignatureSigner("w.test", ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32))))
}

func cosign(s note.Signer, text string) string {
	return string(must(note.Sign(&note.Note{Text: text}, s))[len(text)+1:])
}

func serve(t *testing.T, h http.HandlerFunc) Witness {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return must(Configure("w", Settings{URL: server.URL + "/hunter2/", Key: signer(1).Verifier().String()}))
}

func TestOnlyTheWitnessesCosignatureIsKept(t *testing.T) {
	t.Parallel()
	line := cosign(signer(1), text)
	w := serve(t, func(w http.ResponseWriter, r *http.Request) {
		want := "POST /hunter2/add-checkpoint old 3\n" + tlog.Hash{1}.String() + "\n\n" + signed
		if got := fmt.Sprintf("%s %s %s", r.Method, r.URL, must(io.ReadAll(r.Body))); got != want {
			t.Errorf("the request is %q, want %q", got, want)
		}
		fmt.Fprint(w, cosign(signer(2), text)+line)
	})
	if c, err := w.AddCheckpoint(t.Context(), 3, tlog.TreeProof{{1}}, []byte(signed)); err != nil || string(c.Line) != line || c.Time.IsZero() {
		t.Errorf("got %q at %v, %v", c.Line, c.Time, err)
	}
}

func TestAnswersThatAreNoCosignature(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		old    int64
		status int
		body   string
		want   string
		is     error
	}{
		{3, 200, "", "no valid cosignature", nil},
		{3, 200, "<html>welcome</html>", "no valid cosignature", nil},
		{3, 200, cosign(signer(2), text), "by the configured key", nil},
		{3, 200, cosign(signer(1), strings.Replace(text, "\n7\n", "\n8\n", 1)), "no valid cosignature", nil},
		{3, 200, "x\n\n" + cosign(signer(1), text), "no valid cosignature", nil},
		{3, 200, strings.Repeat("x", 1<<20), "longer than 16 KiB", nil},
		{3, 307, "", "not followed", nil},
		{3, 403, "", "status 403", ErrUnregistered},
		{3, 404, strings.Repeat("x", 1<<20), "status 404", ErrUnregistered},
		{3, 409, "5\n", "size 5", nil},
		{3, 409, "-5\n", "status 409", nil},
		{3, 409, "9223372036854775807\n", "status 409", nil},
		{3, 422, "", "consistency", ErrInconsistent},
		{0, 422, "", "status 422", nil},
		{3, 500, "\x1b[2J\xff" + strings.Repeat("x", 500), `status 500: "\x1b[2J\xff`, nil},
	} {
		w := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/elsewhere" {
				t.Error("a redirect was followed")
			}
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		})
		_, err := w.AddCheckpoint(t.Context(), c.old, nil, []byte(signed))
		_, conflict := errors.AsType[*Conflict](err)
		if err == nil || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 200 || conflict != (c.body == "5\n") ||
			errors.Is(err, ErrInconsistent) != (c.is == ErrInconsistent) || errors.Is(err, ErrUnregistered) != (c.is == ErrUnregistered) {
			t.Errorf("%d %.40q: %v, want %q", c.status, c.body, err, c.want)
		}
	}
}

func TestAnAnswerThatNeverEndsIsGivenUp(t *testing.T) {
	t.Parallel()
	w := serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	ctx, cancel := context.WithTimeout(t.Context(), timeout/100)
	defer cancel()
	if _, err := w.AddCheckpoint(ctx, 0, nil, []byte(signed)); err == nil || !strings.Contains(err.Error(), "in time") {
		t.Error(err)
	}
}

func TestCertificateIsVerifiedAgainstTheCurrentFile(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, cosign(signer(1), text)) }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	add := func(ca string) string {
		w := must(Configure("w", Settings{URL: server.URL + "/hunter2", Key: signer(1).Verifier().String(), CACert: ca}))
		_, err := w.AddCheckpoint(t.Context(), 0, nil, []byte(signed))
		return fmt.Sprint(err)
	}
	if got := add(""); !strings.Contains(got, "certificate") || strings.Contains(got, "hunter2") {
		t.Errorf("without the CA: %s", got)
	}
	if got := add(file); !strings.Contains(got, "tls_ca_cert") {
		t.Errorf("without the file: %s", got)
	}
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := add(file); got != "<nil>" {
		t.Errorf("with the file: %s", got)
	}
}
