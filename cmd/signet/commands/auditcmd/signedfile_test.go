package auditcmd

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"

	"github.com/signet-kms/signet/cmd/signet/commands/signedfile"
	"github.com/signet-kms/signet/seal/pgp"
)

func TestCleartextHasOnlySignedText(t *testing.T) {
	t.Parallel()
	const canonical = "one\r\n-two\r\nFrom \xe9\r\n"
	const text = "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\none\n- -two\n- From \xe9\n\n"
	var signature bytes.Buffer
	noError(t, openpgp.DetachSignText(&signature, newPGPEntity(t), strings.NewReader(canonical), nil))
	withPackets := func(packets string) string { return text + pgp.Armor(openpgp.SignatureType, []byte(packets)) }
	good := withPackets(signature.String())
	changed := func(old, with string) string { return strings.Replace(good, old, with, 1) }

	for _, file := range []string{
		good,
		strings.TrimSpace(good),
		strings.ReplaceAll(good, "\n", " \r\n"),
		withPackets(strings.Repeat(signature.String(), 2)),
	} {
		parsed, err := signedfile.Parse([]byte(file))
		noError(t, err)
		if string(parsed.Content) != canonical {
			t.Errorf("the signed text of %q is %q", file, parsed.Content)
		}
	}

	for name, file := range map[string]string{
		"text before":            "extra\n" + good,
		"text after":             good + "extra\n",
		"two messages":           good + good,
		"text on the first line": changed("MESSAGE-----", "MESSAGE----- extra"),
		"text on the last line":  strings.TrimSpace(good) + " extra\n",
		"another header":         changed("Hash:", "Suite: extra\nHash:"),
		"text in the header":     changed("SHA256", "SHA256\rextra"),
		"a comment":              changed("SIGNATURE-----\n", "SIGNATURE-----\nComment: extra\n"),
		"text in the armor":      changed("-----END", "extra\n-----END"),
		"an added dash":          changed("one", "- one"),
		"an unescaped dash":      changed("- -two", "-two"),
		"a literal packet":       withPackets(signature.String() + "\xcb\x07b\x00\x00\x00\x00\x00x"),
		"too many signatures":    withPackets(strings.Repeat(signature.String(), 17)),
		"no signature":           text,
		"a byte order mark":      "\ufeff" + changed("\xe9", "e"),
		"detached in text mode":  signature.String(),
	} {
		if _, err := signedfile.Parse([]byte(file)); err == nil {
			t.Errorf("%s: the file was accepted", name)
		}
	}
}

func TestBundleHasOneMeaning(t *testing.T) {
	t.Parallel()
	const members = `"payloadType":"t","payload":"aGk=","signatures":[{"sig":"c2ln"}]`
	const envelope = "{" + members + "}"

	for _, file := range []string{
		envelope,
		`{"dsseEnvelope":` + envelope + `}`,
		fmt.Sprintf(`{"base64Signature":%q}`, base64.StdEncoding.EncodeToString([]byte(envelope))),
	} {
		parsed, err := signedfile.Parse([]byte(file))
		noError(t, err)
		if string(parsed.Content) != "DSSEv1 1 t 2 hi" {
			t.Errorf("the signed bytes of %s are %q", file, parsed.Content)
		}
	}

	for _, file := range []string{
		envelope + "\n" + envelope,
		`{` + members + `,"Payload":"bm8="}`,
		`{` + members + `,"dsse_envelope":` + envelope + `}`,
		`{"messageSignature":{},"dsseEnvelope":` + envelope + `}`,
		`{"payloadType":"t","payload":"aGk="}`,
	} {
		if _, err := signedfile.Parse([]byte(file)); err == nil {
			t.Errorf("%s was accepted", file)
		}
	}
}

func TestUnreadableSignaturesAreNamed(t *testing.T) {
	t.Parallel()
	for want, file := range map[string]string{
		"JAR":             "PK\x03\x04",
		"Debian":          "!<arch>\ndebian-binary",
		"executable":      "MZ\x90\x00PE\x00\x00",
		"installer":       "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1",
		"PKCS #7":         "\x30\x80\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02",
		"X.509":           "subject=web\r\n-----BEGIN CERTIFICATE-----\r\n",
		"SSH certificate": "ssh-ed25519-cert-v01@openssh.com AAAA",
		"SSH signature":   "tree 1\ngpgsig -----BEGIN SSH SIGNATURE-----\n",
		"damaged":         "-----BEGIN PGP SIGNATURE-----\n\nAAAA",
		"cosign":          `{"dsseEnvelope":{"payloadType":"t"},`,
	} {
		if got := signaturesIn("f", []byte(file)).unreadable; !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}

	raw := "MZ" + strings.Repeat("\xfe", 62)
	if !signaturesIn("f", []byte(raw)).found() {
		t.Error("a raw signature was mistaken for an executable")
	}
}
