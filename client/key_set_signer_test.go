package client

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// rejectSignatures makes every signature fail, while reads respond as before. It returns the number of signatures.
func (w *watchedKey) rejectSignatures() *int {
	read := w.response.Load().(http.HandlerFunc)
	reject := reply(400,
		`{"errors":["the version is compromised; omit key_version to use version 2"],"code":"version_state"}`)

	signatures := 0
	w.response.Store(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			read(response, r)
			return
		}
		signatures++
		reject(response, r)
	}))
	return &signatures
}

// failToSign signs as a framework does, and returns the text of the rejection.
func (w *watchedKey) failToSign() string {
	w.t.Helper()
	signer, err := w.Current(w.t.Context())
	if err != nil {
		w.t.Fatal(err)
	}

	_, err = signer.SignJWS(w.t.Context(), "EdDSA", []byte("e30.e30"))
	rejection, ok := errors.AsType[*Error](err)
	if !ok || rejection.Code != wire.VersionState {
		w.t.Fatalf("got %v, want the code version_state", err)
	}
	if strings.Contains(err.Error(), "key_version") {
		w.t.Errorf("the error advises what the caller can't do: %v", err)
	}
	return err.Error()
}

func TestCurrentFollowsARejectedVersion(t *testing.T) {
	watchKey(t, func(t *testing.T, w *watchedKey) {
		w.setVersions("compromised", "active")
		signatures := w.rejectSignatures()

		message := w.failToSign()
		w.wantPublished("v2")
		w.wantSigning(2)

		if *signatures != 1 {
			t.Errorf("the input was sent %d times, but only the version with its kid may sign it", *signatures)
		}
		for _, want := range []string{"is compromised", "version 2, so call Current"} {
			if !strings.Contains(message, want) {
				t.Errorf("the error %q lacks %q", message, want)
			}
		}

		// No time has passed, so the limit on early refreshes must not apply to the next version.
		w.setVersions("compromised", "compromised", "active")
		w.rejectSignatures()
		w.failToSign()
		w.wantSigning(3)
	})
}

func TestRejectionsOfOneVersionShareARefresh(t *testing.T) {
	for name, read := range map[string]http.HandlerFunc{
		"the read shows no change": nil,
		"the read is denied":       refuse(403, wire.PermissionDenied),
	} {
		t.Run(name, func(t *testing.T) {
			watchKey(t, func(t *testing.T, w *watchedKey) {
				if read != nil {
					w.response.Store(read)
				}
				signatures := w.rejectSignatures()
				w.reads.Store(0)

				for range 20 {
					w.failToSign()
				}

				if got := int(w.reads.Load()) - *signatures; got != 1 {
					t.Errorf("the key was read %d times, want 1", got)
				}
			})
		})
	}
}
