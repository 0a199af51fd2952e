package pgp

import (
	"bytes"
	"crypto/rsa"
	"encoding/base64"
	"errors"
	"math/big"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func b64(data []byte) string { return base64.StdEncoding.EncodeToString(data) }

func newKey(t testing.TB) (binary []byte, armored string) {
	t.Helper()
	entity, err := openpgp.NewEntity("holder", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	must(t, err)
	var raw, text bytes.Buffer
	w, err := armor.Encode(&text, openpgp.PublicKeyType, nil)
	must(t, err)
	must(t, entity.Serialize(&raw), entity.Serialize(w), w.Close())
	return raw.Bytes(), text.String() + "\n"
}

// forms returns one key as editors, shells and mail programs save it.
func forms(binary []byte, armored string) map[string]string {
	crlf := strings.ReplaceAll(armored, "\n", "\r\n")
	wide := strings.Join(strings.Split(crlf, ""), "\x00")
	return map[string]string{
		"binary":          string(binary),
		"armor":           armored,
		"base64":          b64(binary),
		"unpadded base64": strings.TrimRight(b64(binary), "="),
		"wrapped base64":  regexp.MustCompile(`.{76}`).ReplaceAllString(b64(binary), "$0\r\n"),
		"quoted base64":   `"` + b64(binary) + "\"\n",
		"armor in base64": b64([]byte(armored)),
		"BOM and armor":   "\ufeff" + armored,
		"BOM and base64":  "\ufeff" + b64(binary),
		"CRLF":            crlf,
		"CR":              strings.ReplaceAll(armored, "\n", "\r"),
		"UTF-16LE":        "\xff\xfe" + wide + "\x00",
		"UTF-16BE":        "\xfe\xff\x00" + wide,
		"indented":        "\t " + strings.ReplaceAll(armored, "\n", " \n\t "),
		"no-break spaces": strings.ReplaceAll(armored, " ", "\u00a0"),
		"zero-width":      strings.ReplaceAll(armored, "\n", "\u200b\n"),
		"quoted":          "> " + strings.ReplaceAll(armored, "\n", "\n> "),
		"within a mail":   "Here is my key:\n\n" + armored + "\nRegards\n",
		"after a comment": "# " + armored + "\n" + armored,
		"at the limit":    armored + strings.Repeat(" ", MaxKey-len(armored)),
	}
}

func wantRefused(t *testing.T, name, data, want string) {
	t.Helper()
	if key, err := Parse([]byte(data)); key != nil || err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("%s: got %v, want an error with %q", name, err, want)
	}
}

// withVersion5Subkey returns a key whose subkey claims to be of version 5.
func withVersion5Subkey(t *testing.T, binary []byte) string {
	t.Helper()
	var out strings.Builder
	for r := packet.NewOpaqueReader(bytes.NewReader(binary)); ; {
		p, err := r.Next()
		if err != nil {
			return out.String()
		}
		if p.Tag == 14 {
			p.Contents[0] = 5
		}
		must(t, p.Serialize(&out))
	}
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	binary, armored := newKey(t)
	var huge bytes.Buffer
	must(t, packet.NewRSAPublicKey(time.Now(), &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), maxKeyBits), E: 65537}).Serialize(&huge))
	for _, c := range []struct{ name, data, want string }{
		{"blank", " \r\n", "empty"},
		{"token", "sgt.hunter2", "not an OpenPGP public key"},
		{"keybase", "keybase:hunter2", "Keybase"},
		{"two blocks", armored + armored, "several keys"},
		{"commented out", "# old: " + armored, "not an OpenPGP public key"},
		{"first line only", armored[:37], "not an OpenPGP public key"},
		{"half of the armor", armored[:len(armored)/2], "export"},
		{"one line", strings.ReplaceAll(armored, "\n", " "), "lost its line breaks"},
		{"message", strings.ReplaceAll(armored, "PUBLIC KEY BLOCK", "MESSAGE"), "an encrypted message"},
		{"SSH key", "ssh-ed25519 AAAA hunter2", "an SSH or PEM key"},
		{"PEM key", "-----BEGIN PUBLIC KEY-----\nhunter2", "an SSH or PEM key"},
		{"version 5 key", "\x98\x06\x05\x67\x74\x85\x80\x16", "a key of version 5"},
		{"version 5 subkey", withVersion5Subkey(t, binary), "gpg --export 'SUBKEY-FINGERPRINT!'"},
		{"version 5 private key", "\x94\x06\x05\x67\x74\x85\x80\x16", "it is a private key"},
		{"stray character", armored[:60] + "!" + armored[61:], "armor is damaged"},
		{"changed user id", strings.Replace(string(binary), "holder", "Holder", 1), "damaged"},
		{"long", armored + strings.Repeat(" ", MaxKey+1-len(armored)), "longer than 256 KiB"},
		{"large modulus", huge.String(), "more than 8192 bits"},
	} {
		wantRefused(t, c.name, c.data, c.want)
	}
	for length := range binary {
		wantRefused(t, "truncated", string(binary[:length]), "")
	}
}

func TestParseList(t *testing.T) {
	t.Parallel()
	first, _ := newKey(t)
	second, armored := newKey(t)
	if keys, err := ParseList(nil, 2); keys != nil || err != nil {
		t.Errorf("no keys: %v, %v", keys, err)
	}
	if keys, err := ParseList([]string{b64(first), armored}, 2); err != nil || keys[0].Base64() != b64(first) || keys[1].Base64() != b64(second) {
		t.Errorf("two keys: %v, %v", keys, err)
	}
	for want, texts := range map[string][]string{"for 2 shares": {armored}, "3 PGP keys": {armored, armored, armored}, "PGP key 2: it is empty": {armored, ""}} {
		if _, err := ParseList(texts, 2); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAKeyMayExpireDuringACeremony(t *testing.T) {
	t.Parallel()
	start := time.Now().Add(-time.Hour)
	entity, err := openpgp.NewEntity("holder", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, KeyLifetimeSecs: 60, Time: func() time.Time { return start }})
	must(t, err)
	_, err = (&Key{entity: entity, checked: start}).Encrypt([]byte("share"))
	must(t, err)
}

// FuzzParse checks that no input panics, and that an accepted key encrypts and survives re-encoding.
func FuzzParse(f *testing.F) {
	for _, data := range forms(newKey(f)) {
		if len(data) < MaxKey {
			f.Add([]byte(data))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		key, err := Parse(data)
		if err != nil || len(key.Base64()) > MaxKey {
			return
		}
		_, err = key.Encrypt([]byte("share"))
		must(t, err)
		if again, err := Parse([]byte(key.Base64())); err != nil || again.Fingerprint() != key.Fingerprint() {
			t.Fatalf("the re-encoded key differs: %v", err)
		}
	})
}
