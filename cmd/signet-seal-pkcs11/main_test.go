package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/pkcs11"
)

func statusOf(err error) int {
	f, _ := errors.AsType[failure](err)
	return f.status
}

func writeFile(t *testing.T, text string, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := errors.Join(os.WriteFile(path, []byte(text), mode), os.Chmod(path, mode)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPINFile(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text         string
		mode         os.FileMode
		pin, refusal string
	}{
		{"hidden", 0o600, "hidden", ""},
		{"\ufeffuser: hidden \r\n", 0o440, "user: hidden ", ""},
		{"hidden", 0o644, "", "other users"},
		{"hidden", 0o660, "", "other users"},
		{"\n", 0o600, "", ""},
		{"", 0o666, "", ""},
		{"hidden\nhidden\n", 0o600, "", "one line"},
		{"\xff\xfeh\x00i\x00\r\x00\n\x00", 0o600, "hi", ""},
		{"\xfe\xff\x00h\x00i", 0o600, "hi", ""},
		{"\xff\xfeh\x00i", 0o600, "", "one line"},
		{"h\x00i\x00", 0o600, "", "one line"},
		{strings.Repeat("hidden", maxPIN), 0o600, "", "one line"},
	} {
		pin, err := readPIN(writeFile(t, c.text, c.mode))
		if pin != c.pin || (err == nil) != (c.refusal == "") || err != nil && (!strings.Contains(err.Error(), c.refusal) || strings.Contains(err.Error(), "hidden")) {
			t.Errorf("%.20q, mode %o: %q, %v", c.text, c.mode, pin, err)
		}
	}
}

func TestRefusedCalls(t *testing.T) {
	t.Parallel()
	pin := writeFile(t, "hidden", 0o600)
	const key = " --token t --key k --module "
	for _, c := range []struct {
		args, stdin, want string
		status            int
	}{
		{"", "x", "see --help", exitUsage},
		{"wrap" + key + "/m", "x", "see --help", exitUsage},
		{"wrap" + key + "/m --pin=hidden", "x", "see --help", exitUsage},
		{"wrap" + key + "/m --pin-file hidden", "x", "no such file", exitUsage},
		{"wrap" + key + "m.so --pin-file " + pin, "x", "absolute path", exitUsage},
		{"wrap" + key + pin + ".so --pin-file " + pin, "x", "no such file", exitUsage},
		{"wrap" + key + pin + " --pin-file " + pin, "x", "a Cryptoki module", exitUsage},
		{"unwrap" + key + "/m --pin-file " + pin, "", "stdin is empty", exitRejected},
		{"wrap" + key + "/m --pin-file " + pin, strings.Repeat("x", maxInput+1), "larger than", exitRejected},
		{"serve" + key + "/m --pin-file " + pin, "", "no other arguments", exitUsage},
		{"serve --token t --module /m", "", "--pin-file", exitUsage},
		{"serve --token t --module /m --pin-file hidden", "", "absolute path", exitUsage},
	} {
		err := run(strings.Fields(c.args), strings.NewReader(c.stdin), io.Discard)
		if statusOf(err) != c.status || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%q: status %d, %v", c.args, statusOf(err), err)
		}
	}
}

// SoftHSM never locks a PIN, so this is not tested with a token.
func TestTheLastAttemptIsNotUsed(t *testing.T) {
	t.Parallel()
	for flags, want := range map[uint]int{
		pkcs11.CKF_LOGIN_REQUIRED:     0,
		pkcs11.CKF_USER_PIN_COUNT_LOW: 0,
		pkcs11.CKF_USER_PIN_FINAL_TRY: exitDenied,
		pkcs11.CKF_USER_PIN_LOCKED:    exitDenied,
	} {
		if err := checkAttempts(flags); statusOf(err) != want {
			t.Errorf("flags %#x: %v", flags, err)
		}
	}
}
