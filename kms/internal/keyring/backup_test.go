package keyring

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

func plainBackup(text []byte) *Backup {
	return &Backup{
		Text:   func() []byte { return text },
		Accept: func(*keystate.Key) error { return nil },
		Blind:  func([]byte) ([]byte, error) { return []byte("blinded"), nil },
	}
}

// Any text is refused as a bad import, or gives a key that the state machine accepts.
func FuzzKeyBackup(f *testing.F) {
	text, err := os.ReadFile("../../transit/testdata/openbao_backups.json")
	var samples []struct{ Type, Backup string }
	if err := errors.Join(err, json.Unmarshal(text, &samples)); err != nil {
		f.Fatal(err)
	}
	for _, s := range samples {
		if plain, _ := base64.StdEncoding.DecodeString(s.Backup); s.Type != "rsa-3072" && s.Type != "rsa-4096" {
			f.Add(plain)
		}
	}
	f.Add([]byte("backup: " + samples[0].Backup))
	k := shared(f).Keyring
	f.Fuzz(func(t *testing.T, text []byte) {
		b, err := k.Restore(t.Context(), pass.Mint(pass.Restore, "m/k"), "m", "k", plainBackup(text))
		if err == nil {
			err = b.Validate()
		}
		if err != nil && !errors.Is(err, ErrImport) {
			t.Fatal(err)
		}
	})
}

func TestKeyBackupNeedsItsPassAndIsRedacted(t *testing.T) {
	t.Parallel()
	const secret = "c2VjcmV0IG9mIDE2IGJ5dA=="
	text := []byte(`{"policy":{"type":8,"latest_version":1,"keys":{"1":{"key":"` + secret + `"}}}}`)
	k, p := shared(t).Keyring, pass.Mint(pass.Restore, "m/k")
	for _, c := range []struct {
		keys *Keyring
		p    *pass.Pass
		want error
	}{
		{k, p, nil}, {k, p, pass.ErrRedeemed}, {k, pass.Mint(pass.Import, "m/k"), pass.ErrWrongUse},
		{k, pass.Mint(pass.Restore, "m/other"), pass.ErrWrongUse}, {New(), pass.Mint(pass.Restore, "m/k"), ErrSealed},
	} {
		if _, err := c.keys.Restore(t.Context(), c.p, "m", "k", plainBackup(text)); !errors.Is(err, c.want) {
			t.Errorf("got %v, want %v", err, c.want)
		}
	}
	parsed, err := parseBackup(text)
	if err != nil {
		t.Fatal(err)
	}
	e := parsed.Policy.Keys["1"]
	if out := fmt.Sprintf("%+v %#v %+v", *e, *e, plainBackup(text)); strings.Contains(out, secret) || strings.Contains(out, fmt.Sprint([]byte(secret))[1:20]) {
		t.Errorf("printed %s", out)
	}
	if clear(text); strings.Trim(string(e.Key.raw()), "\x00") != "" {
		t.Error("the decoder copied a key, so wiping the backup misses it")
	}
}
