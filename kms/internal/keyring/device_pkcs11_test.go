package keyring

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

const tokenP256 = "EC:prime256v1"

// TestPKCS11 runs the real program with SoftHSM. Each subtest gets its own token, which has the P-256 key "signet-1".
func TestPKCS11(t *testing.T) {
	t.Parallel()
	programs := softhsm.Build(t)

	for name, test := range map[string]func(*testing.T, *softhsm.Token){
		"signature formats": testTokenFormats,
		"unsuitable keys":   testUnsuitableTokenKeys,
		"restricted keys":   testRestrictedTokenKeys,
		"certificates":      testKeysNamedByCertificates,
		"empty PIN":         testEmptyPIN,
		"attributes":        testTokenAttributes,
		"moved label":       testMovedTokenLabel,
		"lost storage":      testLostTokenStorage,
		"hang":              testHungToken,
		"vague login error": testVagueLoginError,

		"invalid session": recoversFrom("invalid-session", 2),
		"lost connection": recoversFrom("lost-connection", 2),
		"ended login":     recoversFrom("log-out", 2),
		"crash":           recoversFrom("crash", 2),
		"one failure":     recoversFrom("fail", 1),
		"wrong signature": recoversFrom("corrupt", 1),

		"no read-only sessions": worksDespite("no-read-only-sessions"),
		"no writable sessions":  worksDespite("no-writable-sessions"),
		"one session":           worksDespite("one-session"),
		"output on stdout":      worksDespite("print"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			token := programs.NewToken(t)
			token.Generate("signet-1", tokenP256)
			test(t, token)
		})
	}
}

func withToken(t *testing.T, token *softhsm.Token, timeout time.Duration) deviceKeyring {
	return withDevice(t, device.Config{
		Name:        "hsm",
		Command:     token.Command(),
		KeyPrefix:   "signet-",
		Timeout:     timeout,
		MaxParallel: 8,
		DataDir:     t.TempDir(),
	})
}

func (k deviceKeyring) await(what string, happened func() bool) {
	k.t.Helper()
	if !poll.Within(poll.Timeout, happened) {
		k.t.Fatalf("timed out waiting until %s; the status is %+v", what, k.devices.Status())
	}
}

func wantStarts(t *testing.T, token *softhsm.Token, want int) {
	t.Helper()
	if got := len(token.Events("starts")); got != want {
		t.Errorf("the program was started %d times, want %d", got, want)
	}
}

func testTokenFormats(t *testing.T, token *softhsm.Token) {
	keyTypes := []string{tokenP256, "EC:secp384r1", "EC:secp521r1", "RSA:2048", "EC:edwards25519"}
	for _, keyType := range keyTypes {
		token.Generate("signet-"+keyType, keyType)
	}
	k := withToken(t, token, time.Minute)

	for _, keyType := range keyTypes {
		v := k.adopted("signet-" + keyType)
		for _, o := range combinations(v.Type) {
			pssWithSHA3 := v.Type.RSA() && !o.PKCS1v15 && strings.HasPrefix(string(o.Hash), "sha3")
			switch {
			case o.Prehashed:
			case pssWithSHA3:
				wantErrorIs(t, "PSS with SHA-3, which SoftHSM lacks", k.trySign(v, o), errs.KeyTypeUnsupported)
			case !verified(t, k.Keyring, v, o, nil, signed(t, k.Keyring, v, o, nil)):
				t.Errorf("the %s signature with %+v is invalid", v.Type, o)
			}
		}
	}

	longest := make([]byte, device.MaxMessage)
	signed(t, k.Keyring, k.adopted("signet-EC:edwards25519"), Options{}, longest)
	wantStarts(t, token, 1)
}

func testUnsuitableTokenKeys(t *testing.T, token *softhsm.Token) {
	token.Generate("signet-1", tokenP256)
	token.Generate("signet-small", "RSA:1024")
	token.Generate("signet-curve", "EC:secp256k1")
	token.Generate("signet-pin", tokenP256, "--always-auth")
	token.Generate("signet-private", tokenP256)
	token.Delete("signet-private", "pubkey")

	token.Generate("signet-mixed", tokenP256, "--id", "01")
	token.Generate("signet-mixed", tokenP256, "--id", "02")
	token.Tool("--delete-object", "--type", "pubkey", "--id", "01")
	token.Tool("--delete-object", "--type", "privkey", "--id", "02")

	token.Generate("signet-leftover", tokenP256)
	token.Delete("signet-leftover", "privkey")
	token.Generate("signet-leftover", tokenP256)

	k := withToken(t, token, time.Minute)
	for label, words := range map[string]string{
		"signet-1":        "several private keys",
		"signet-missing":  "no private key",
		"signet-small":    "2048, 3072, or 4096",
		"signet-curve":    "named curve",
		"signet-pin":      "PIN for each signature",
		"signet-private":  "public key is missing",
		"signet-mixed":    "doesn't match the public key",
		"signet-leftover": "several public keys",
	} {
		_, err := k.adopt(Adoption{Device: "hsm", Key: label})
		wantErrorText(t, err, words)
	}
}

func testTokenAttributes(t *testing.T, token *softhsm.Token) {
	k := withToken(t, token, time.Minute)
	k.adopted("signet-1")
	token.Generate("signet-extractable", tokenP256, "--extractable") // a new key needs no restart

	for label, want := range map[string]bool{"signet-1": false, "signet-extractable": true} {
		a, err := k.adopt(Adoption{Device: "hsm", Key: label})
		wantErrorIs(t, label, err, nil)
		if a.Extractable != want {
			t.Errorf("%s: Extractable is %t, want %t", label, a.Extractable, want)
		}
	}
}

func testLostTokenStorage(t *testing.T, token *softhsm.Token) {
	k := withToken(t, token, time.Minute)
	v := k.adopted("signet-1")

	mount := token.Unmount()
	k.await("signing fails", func() bool { return k.trySign(v, Options{}) != nil })
	mount()

	k.await("the key signs again", func() bool { return k.trySign(v, Options{}) == nil })
}

func testMovedTokenLabel(t *testing.T, token *softhsm.Token) {
	token.Generate("signet-2", tokenP256) // a token that loses its last key is loaded again
	k := withToken(t, token, time.Minute)
	v := k.adopted("signet-1")
	failsWith := func(cause device.Cause) func() bool {
		return func() bool { return k.trySign(v, Options{}) != nil && k.devices.Status()[0].Cause == cause }
	}

	token.Delete("signet-1", "privkey")
	k.await("the key is missing", failsWith(device.KeyNotFound))

	token.Generate("signet-1", tokenP256)
	k.await("the other key's signature is withheld", failsWith(device.WrongSignature))
}

func testHungToken(t *testing.T, token *softhsm.Token) {
	k := withToken(t, token, time.Second)
	adopts := func() bool {
		_, err := k.adopt(Adoption{Device: "hsm", Key: "signet-1"})
		return err == nil
	}

	token.Inject("hang")
	k.await("a call hangs", func() bool { return !adopts() && len(token.Events("hangs")) > 0 })
	token.Clear("hang")

	k.await("the program is replaced", func() bool { return len(token.Events("starts")) > 1 })
	k.await("the key signs again", adopts)
}

func testVagueLoginError(t *testing.T, token *softhsm.Token) {
	token.SavePIN("not-the-pin")
	token.Inject("vague-login-error")

	_, err := withToken(t, token, time.Minute).adopt(Adoption{Device: "hsm", Key: "signet-1"})
	wantErrorText(t, err, "rejected the PIN")
}

// recoversFrom tests a fault that fails a signature. starts includes the program's first start.
func recoversFrom(fault string, starts int) func(*testing.T, *softhsm.Token) {
	return func(t *testing.T, token *softhsm.Token) {
		k := withToken(t, token, time.Minute)
		v := k.adopted("signet-1")

		token.Inject(fault)
		wantErrorIs(t, "sign", k.trySign(v, Options{}), errs.DeviceUnavailable)
		token.Clear(fault)

		k.await("the key signs again", func() bool { return k.trySign(v, Options{}) == nil })
		wantStarts(t, token, starts)
	}
}

func worksDespite(fault string) func(*testing.T, *softhsm.Token) {
	return func(t *testing.T, token *softhsm.Token) {
		token.Inject(fault)
		token.Inject("slow") // so that the signatures overlap
		k := withToken(t, token, time.Minute)
		v := k.adopted("signet-1")

		var callers sync.WaitGroup
		for range 8 {
			callers.Go(func() {
				if err := k.trySign(v, Options{}); err != nil {
					t.Errorf("sign: %v", err)
				}
			})
		}
		callers.Wait()
		wantStarts(t, token, 1)
	}
}
