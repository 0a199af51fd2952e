//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"unicode/utf16"

	"github.com/signet-kms/signet/test/harness/daemon"
)

func TestUsage(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--help":                                      "0 usage: signet-kube",
		"--version":                                   "0 signet-kube development",
		"":                                            "2 signet-kube: no key was specified",
		"--signing-key a b":                           "accepts only flags",
		"--signing-key /":                             "key name is missing",
		"--signing-key a --signing-key b":             "only once",
		"--signing-key a --grace 1s":                  "needs --encryption-key",
		"--encryption-key a --grace -1s":              "2 ",
		"--signing-key a --refresh soon":              "--refresh",
		"--signing-key a --refresh 0":                 "from 1s to 1h",
		"--signing-key a --max-token-lifetime 9m":     "from 10m",
		"--signing-key a --secret-id-file x":          "needs --role-id-file",
		"--signing-key a --socket-dir /run/a.sock":    "path of a directory",
		"--signing-key a --socket-dir @a":             "path of a directory",
		"--encryption-key a --max-token-lifetime 1d":  "need --signing-key",
		"--signing-key a --public-key-file /dev/null": "the file is empty",
	} {
		var out strings.Builder
		code := run(t.Context(), strings.Fields(args), &out, &out)
		if got := fmt.Sprint(code, " ", out.String()); !strings.Contains(got, want) || code == 1 {
			t.Errorf("%q: got %s, want %q", args, got, want)
		}
	}
}

func TestAKeyInPlaceOfItsFileIsNotPrinted(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	code := run(t.Context(), []string{"--signing-key=a", "--public-key-file=" + pemOf("PRIVATE KEY", []byte("secret"))}, &out, &out)
	if code != 2 || strings.Contains(out.String(), "c2VjcmV0") {
		t.Errorf("exit code %d and %s", code, &out)
	}
}

func TestCheck(t *testing.T) {
	r := newRig(t)
	r.wantExit(0, "encryption: ok, version 1 of transit/box", "--check")
	r.post("transit/keys/ed", object{"type": "ed25519"})
	r.post("transit/keys/derived", object{"derived": true})
	r.post("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	for flag, want := range map[string]string{
		"--signing-key=ed":         "has the type ed25519, and kube-apiserver accepts only RSA and ECDSA",
		"--signing-key=box":        "has the type aes256-gcm96",
		"--signing-key=none":       "there is no key transit/none",
		"--signing-key=acme":       "belongs to an issuer",
		"--encryption-key=sa":      "can't encrypt Secrets",
		"--encryption-key=derived": "can't encrypt Secrets",
		"--encryption-key=a/box":   "there is no key a/box",
	} {
		r.wantExit(1, want, "--check", flag)
	}
	for _, path := range []string{"keys/sa", "sign/sa", "keys/box", "encrypt/box", "decrypt/box"} {
		r.allow(fmt.Sprintf("%s\npath \"transit/%s\" { capabilities = [\"deny\"] }", allowAll, path))
		r.wantExit(1, "transit/"+path+": ", "--check")
	}
	if _, err := os.Stat(r.path("run")); err == nil {
		t.Error("the check made a directory")
	}
}

func TestLoginSettings(t *testing.T) {
	r := newRig(t)
	id, address := r.newSecretID(), r.env[0]
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(id + "\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, saved := range []string{
		string(wide), "\ufeff\"" + id + "\"\r\n", "secret id  " + id + "\naccessor   761ac973\nuses       no limit\n",
		"{\n  \"secret_id\": \"" + id + "\",\n  \"secret_id_accessor\": \"761ac973\"\n}\n",
	} {
		r.write("secret-id", saved)
		r.wantExit(0, "signing: ok", "--check")
	}
	for _, saved := range []string{"", id + "\n" + id + "\n", `{"other":"x"}`} {
		r.write("secret-id", saved)
		r.wantExit(1, "must contain one secret_id", "--check")
	}
	r.write("secret-id", id)
	if out := r.wantExit(1, "cannot open the file with the secret_id", "--check", "--secret-id-file="+id); strings.Contains(out, id) {
		t.Error("the message has the secret id")
	}
	withTLS := httptest.NewUnstartedServer(nil)
	withTLS.Config.ErrorLog = log.New(io.Discard, "", 0)
	withTLS.StartTLS()
	t.Cleanup(withTLS.Close)
	plain := "http://" + withTLS.Listener.Addr().String()
	r.env = []string{address + "," + plain}
	r.wantExit(0, "warning: "+plain+" of SIGNET_ADDR cannot be used", "--check")
	for _, c := range []struct{ env, want string }{
		{"SIGNET_ADDR=" + withTLS.URL, "set SIGNET_CACERT"},
		{"SIGNET_ADDR=" + plain, "use https://"},
		{"SIGNET_TOKEN=root", "set SIGNET_ADDR"},
		{address + " SIGNET_AUTH_METHOD=kubernetes", "no credentials"},
		{address + " SIGNET_AUTH_MOUNT=elsewhere", "auth/elsewhere/login"},
		{"SIGNET_ADDR=signet.example", "must be a URL"},
	} {
		r.env = strings.Fields(c.env)
		r.wantExit(1, c.want, "--check")
	}
	r.env = []string{address, "SIGNET_TOKEN=root"}
	r.wantExit(1, "no credentials", "--check", "--role-id-file=", "--secret-id-file=")
	must(t, os.Chmod(r.path("secret-id"), 0o644))
	r.wantExit(1, "chmod", "--check")
}

func TestAppRoleFilesFromTheEnvironment(t *testing.T) {
	r := newRig(t)
	address := r.env[0]
	const noRoleFlag, noSecretFlag = "--role-id-file=", "--secret-id-file="

	r.env = []string{address, "SIGNET_ROLE_ID_FILE=role-id", "SIGNET_SECRET_ID_FILE=secret-id", "SIGNET_TOKEN=unused"}
	r.wantExit(0, "signing: ok", "--check", noRoleFlag, noSecretFlag)

	r.env = append(r.env, "SIGNET_AUTH_METHOD=cert")
	r.wantExit(1, "no credentials", "--check", noRoleFlag, noSecretFlag)

	// Each flag overrides its variable, and a file that can't be read stops the service from starting.
	r.env = []string{address, "SIGNET_ROLE_ID_FILE=role-id", "SIGNET_SECRET_ID_FILE=missing"}
	r.wantExit(0, "signing: ok", "--check", noRoleFlag)
	r.wantExit(1, "SIGNET_SECRET_ID_FILE: no such file", noSecretFlag)
}

func TestTheLoginIsRepeated(t *testing.T) {
	r := newRig(t)
	r.start("--refresh=1h")
	stored := r.encrypt(r.awaitStatus("signet:v1:", "ok"))
	r.await("/readyz", "200")
	endTokens := func() { r.post("auth/token/revoke-accessor", object{"accessor": r.pluginAccessor()}) }
	endTokens()
	r.wantSeed(stored)
	endTokens()
	r.wantSignature("ES256", 0, 1)

	old, err := os.ReadFile(r.path("secret-id"))
	must(t, err)
	r.post("auth/approle/role/kube/secret-id/destroy", object{"secret_id": string(old)})
	second := r.newSecretID()
	r.write("secret-id", second)
	endTokens()
	r.wantSeed(stored)
	must(t, os.Remove(r.path("secret-id")))
	endTokens()
	r.wantSeed(stored)

	// A file that cannot be used is named, at first in the log.
	r.eventually(func() error {
		if !strings.Contains(r.log.String(), "still using the previous role ID and secret ID: cannot open the file with the secret_id") {
			return errors.New("the log lacks a warning")
		}
		return nil
	})
	r.post("auth/approle/role/kube/secret-id/destroy", object{"secret_id": second})
	endTokens()
	_, err = r.kms.Decrypt(r.ctx(), stored)
	wantError(t, err, "cannot open the file with the secret_id")
}

// pluginAccessor returns the accessor of the one token besides root's.
func (r *rig) pluginAccessor() string {
	var listed struct{ Data struct{ Keys []string } }
	must(r.t, r.root.Call(r.t.Context(), http.MethodGet, "auth/token/accessors?list=true", nil, &listed))
	for _, accessor := range listed.Data.Keys {
		if r.post("auth/token/lookup-accessor", object{"accessor": accessor})["path"] == "auth/approle/login" {
			return accessor
		}
	}
	r.t.Fatal("the plugin has no token")
	return ""
}

func TestSocketsAreTheOwnersAlone(t *testing.T) {
	r := newRig(t)
	r.start()
	for name, want := range map[string]os.FileMode{"run": 0o700, "run/" + signerSocket: 0o600, "run/" + secretsSocket: 0o600, "state": 0o700} {
		if info, err := os.Stat(r.path(name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
	elsewhere := "--listen=" + daemon.AddressForTest(t)
	r.wantExit(1, "--socket-dir run: another signet-kube uses this directory", elsewhere)
	r.wantExit(1, "--state-dir state: another signet-kube uses this directory", elsewhere, "--socket-dir=run2")
	r.wantExit(1, "--listen: ", "--socket-dir=run2", "--state-dir=state2")
	r.wantSignature("ES256", 0, 1)

	must(t, r.plugin.Process.Signal(syscall.SIGTERM))
	must(t, r.plugin.Wait())
	if left, _ := os.ReadDir(r.path("run")); len(left) != 0 {
		t.Errorf("a stop leaves %v", left)
	}
	r.wantExit(1, "shorten --socket-dir", "--socket-dir="+strings.Repeat("d", 100))
	must(t, os.Mkdir(r.path("run", secretsSocket), 0o700))
	r.wantExit(1, "is not a socket")
	must(t, os.Chmod(r.path("run"), 0o777))
	r.wantExit(1, "other users can write to the directory")
	if os.Chown(r.path("run"), 65532, -1) == nil {
		r.wantExit(1, "belongs to user 65532")
	}
}
