//go:build linux

package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	kms "k8s.io/kms/apis/v2"
)

const seed = "0123456789abcdef0123456789abcdef"

// awaitStatus waits for a status whose key id and health have these texts, and returns the id.
func (r *rig) awaitStatus(id, health string) (keyID string) {
	r.t.Helper()
	r.eventually(func() error {
		out, err := r.kms.Status(r.ctx(), &kms.StatusRequest{})
		if err != nil {
			return err
		}
		if keyID = out.GetKeyId(); out.GetVersion() != "v2" || !strings.Contains(keyID, id) || !strings.Contains(out.GetHealthz(), health) || health == "ok" && out.GetHealthz() != health {
			return errors.New(out.String())
		}
		return nil
	})
	return keyID
}

// awaitWithdrawn waits until Status fails with this text, and so returns no key ID.
func (r *rig) awaitWithdrawn(text string) {
	r.t.Helper()
	r.eventually(func() error {
		if out, err := r.kms.Status(r.ctx(), &kms.StatusRequest{}); err == nil || !strings.Contains(err.Error(), text) {
			return fmt.Errorf("got %v, %v", out, err)
		}
		return nil
	})
}

// encrypt returns the request that decrypts the seed again. The key id must be the given one.
func (r *rig) encrypt(id string) *kms.DecryptRequest {
	r.t.Helper()
	out, err := r.kms.Encrypt(r.ctx(), &kms.EncryptRequest{Plaintext: []byte(seed)})
	must(r.t, err)
	if parsed, _ := parseKeyID(id); out.GetKeyId() != id || !strings.HasPrefix(string(out.GetCiphertext()), fmt.Sprintf("vault:v%d:", parsed.version)) {
		r.t.Errorf("got %v, want the key id %s", out, id)
	}
	return &kms.DecryptRequest{Ciphertext: out.GetCiphertext(), KeyId: out.GetKeyId()}
}

func (r *rig) wantSeed(stored *kms.DecryptRequest) {
	r.t.Helper()
	if out, err := r.kms.Decrypt(r.ctx(), stored); err != nil || string(out.GetPlaintext()) != seed {
		r.t.Errorf("%s decrypts to %v, %v", stored.GetKeyId(), out, err)
	}
}

// The text is in etcd, with every Secret.
func TestKeyIDFormat(t *testing.T) {
	t.Parallel()
	const text = "signet:v12:1798354816:team/eu/kube.secrets"
	if id, ok := parseKeyID(text); !ok || id != (keyID{keyName{"team/eu", "kube.secrets"}, 12, 1798354816}) {
		t.Errorf("got %#v", id)
	}
	for _, other := range []string{"", "arn:aws:kms:key/1", "signet:v1:2:box", text + " x"} {
		if _, ok := parseKeyID(other); ok {
			t.Errorf("%q is taken for a key id", other)
		}
	}
}

func TestEncryptFollowsStatus(t *testing.T) {
	r := newRig(t)
	r.start("--refresh=1s")
	first, err := r.kms.Encrypt(r.ctx(), &kms.EncryptRequest{Plaintext: []byte(seed)}) // before any Status
	must(t, err)
	old := r.encrypt(first.GetKeyId())

	r.post("transit/keys/box/rotate", nil)
	r.sealFor("/encrypt/")
	r.eventually(func() error {
		if r.awaitStatus(first.GetKeyId(), "ok"); !strings.Contains(r.log.String(), "keeping the current one") {
			return errors.New("the new version was not tried")
		}
		return nil
	})
	r.await("/readyz", "503", "encryption: can't use the key because Signet is sealed")
	r.fault.Store(nil)
	r.encrypt(first.GetKeyId())
	r.wantSeed(r.encrypt(r.awaitStatus("signet:v2:", "ok")))
	r.wantSeed(old)
	r.await("/readyz", "200")

	r.post("transit/keys/box/config", object{"min_decryption_version": 2})
	_, err = r.kms.Decrypt(r.ctx(), old)
	wantError(t, err, "min_decryption_version of the key box is 2; lower that")
	_, err = r.kms.Decrypt(r.ctx(), &kms.DecryptRequest{Ciphertext: old.GetCiphertext(), KeyId: "1"})
	wantError(t, err, "another KMS plugin")
}

func TestStatusRidesOutAFailure(t *testing.T) {
	r := newRig(t)
	r.sealFor("/")
	r.start("--refresh=1s", "--grace=1h")
	_, err := r.kms.Status(r.ctx(), &kms.StatusRequest{})
	wantError(t, err, "Signet is sealed") // there is no id to go on with
	r.fault.Store(nil)
	r.await("/readyz", "200")
	id := r.awaitStatus("signet:v1:", "ok")

	r.sealFor("/")
	r.await("/readyz", "encryption: can't use the key because Signet is sealed")
	r.awaitStatus(id, "ok")
	r.start("--refresh=1s", "--grace=1h")
	r.awaitStatus(id, "ok")
	r.start("--refresh=1s", "--grace=1s")
	r.awaitStatus(id, "Signet is sealed")
	r.fault.Store(nil)
	r.awaitStatus(id, "ok")
}

// kube-apiserver writes Secrets for as long as Status returns a key ID, even with a bad health.
func TestStatusOmitsAWithdrawnKeyID(t *testing.T) {
	r := newRig(t)
	setState := func(version int, state string) {
		r.post("transit/keys/box/state", object{"version": version, "state": state})
	}
	r.start("--refresh=1s", "--grace=1h")
	first := r.awaitStatus("signet:v1:", "ok")
	setState(1, "suspended")
	r.await("/readyz", "503", "is suspended")
	r.awaitStatus(first, "ok")

	r.start("--refresh=1s", "--grace=0")
	r.awaitWithdrawn("version 1 of the key transit/box is suspended")
	r.sealFor("/")
	r.awaitWithdrawn("Signet is sealed")
	r.fault.Store(nil)
	setState(1, "active")
	r.awaitStatus(first, "ok")
	r.sealFor("/")
	r.awaitStatus(first, "Signet is sealed") // an outage alone doesn't stop writes
	noBackend := func(w http.ResponseWriter, req *http.Request) bool { http.NotFound(w, req); return true }
	r.fault.Store(&noBackend)
	r.awaitStatus(first, "404") // and neither does a proxy that has no route to Signet
	r.fault.Store(nil)

	setState(1, "compromised")
	r.awaitWithdrawn("is compromised")
	r.post("transit/keys/box/rotate", nil)
	second := r.awaitStatus("signet:v2:", "ok")

	// The key has a usable version, but the plugin cannot switch to it.
	r.sealFor("/encrypt/")
	r.post("transit/keys/box/rotate", nil)
	r.awaitStatus(second, "Signet is sealed")
	r.post("transit/keys/box/config", object{"min_decryption_version": 3})
	r.awaitWithdrawn("no longer decrypts with the key ID " + second)
	r.fault.Store(nil)
	r.awaitStatus("signet:v3:", "ok")

	r.post("transit/keys/box/config", object{"deletion_allowed": true})
	_, _, err := r.root.Do(r.ctx(), http.MethodDelete, "transit/keys/box", nil)
	must(t, err)
	r.awaitWithdrawn("there is no key transit/box")
}

func TestAKeyIDNeverGoesBack(t *testing.T) {
	r := newRig(t)
	r.post("transit/keys/next", object{"type": "xchacha20-poly1305"})
	r.start("--encryption-key=box")
	box := r.encrypt(r.awaitStatus("transit/box", "ok"))
	r.start("--encryption-key=next")
	next := r.encrypt(r.awaitStatus("transit/next", "ok"))
	r.wantSeed(box)

	r.start("--encryption-key=box", "--refresh=1s", "--grace=0")
	r.awaitStatus(next.GetKeyId(), "the key ID would go back")
	r.post("transit/keys/box/rotate", nil)
	r.awaitStatus("signet:v2:", "ok")
	r.wantSeed(next)

	must(t, r.plugin.Process.Kill())
	_ = r.plugin.Wait()
	r.write("state/"+keyIDsFile, "v2")
	r.wantExit(1, "key-ids is damaged")
}

// The plugin remembers a version 2 that the key lacks, as after a rebuild without tombstones.
func TestALostVersionIsReportedUntilARestart(t *testing.T) {
	r := newRig(t)
	const lost, warning = "signet:v2:4000000000:transit/box", "don't restart any API server: Signet has lost version 2"
	must(t, os.Mkdir(r.path("state"), 0o700))
	r.write("state/"+keyIDsFile, lost)
	r.start("--refresh=1s", "--grace=0")
	r.awaitWithdrawn("the key ID would go back")
	r.post("transit/keys/box/state", object{"version": 1, "state": "suspended"})
	r.awaitWithdrawn(warning)
	r.post("transit/keys/box/rotate", nil)
	r.start("--refresh=1s", "--grace=0") // the number is the same now, but not the time
	r.awaitStatus("signet:v2:", "ok")
	r.await("/readyz", "503", warning)
	r.start()
	r.await("/readyz", "200")
}

func TestTheMountMayMove(t *testing.T) {
	r := newRig(t)
	r.post("sys/mounts/old", object{"type": "transit"})
	r.post("old/keys/box", nil)
	r.start("--encryption-key=/old/keys/box")
	stored := r.encrypt(r.awaitStatus(":old/box", "ok"))
	r.post("sys/remount", object{"from": "old", "to": "team/new"})
	r.start("--encryption-key=team/new/box")
	r.wantSeed(stored)
}

func TestNothingIsEncryptedThatCannotBeDecrypted(t *testing.T) {
	r := newRig(t)
	r.start()
	r.awaitStatus("signet:v1:", "ok")
	r.allow(allowAll + "\n" + `path "transit/decrypt/box" { capabilities = ["deny"] }`)
	_, err := r.kms.Encrypt(r.ctx(), &kms.EncryptRequest{Plaintext: []byte(seed)})
	wantError(t, err, "policies of signet-kube's role: POST transit/decrypt/box")
}
