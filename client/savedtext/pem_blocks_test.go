package savedtext_test

import (
	"bytes"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/savedtext"
)

func sampleBlock(label string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: bytes.Repeat([]byte("content"), 30)}))
}

func TestPEMBlocksRejectsDamage(t *testing.T) {
	t.Parallel()
	good := sampleBlock("CERTIFICATE")
	lines := strings.SplitAfter(strings.TrimSpace(good), "\n")

	for name, damaged := range map[string]string{
		"first dash lost": good[1:],
		"last dash lost":  good[:len(good)-2],
		"no BEGIN line":   strings.Join(lines[1:], ""),
		"no END line":     strings.Join(lines[:len(lines)-1], ""),
		"only content":    strings.Join(lines[1:len(lines)-1], ""),
		"cut in BEGIN":    good[:8],
		"other END label": strings.Replace(good, "END CERTIFICATE", "END PUBLIC KEY", 1),
		"invalid base64":  strings.Replace(good, "\n", "\n!", 1),
	} {
		for want, text := range map[string]string{"block 1": damaged + "\n" + good, "block 2": good + damaged} {
			if _, err := savedtext.PEMBlocks([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want an error about %s", name, err, want)
			}
		}
	}
}

func TestPEMBlocksAcceptsOrdinaryBundles(t *testing.T) {
	t.Parallel()
	good := sampleBlock("CERTIFICATE")

	for name, text := range map[string]string{
		"one line":          strings.ReplaceAll(good+good, "\n", " "),
		"escaped":           strings.ReplaceAll(good+good, "\n", `\r\n`),
		"quoted in a mail":  "-----Original Message-----\n> " + strings.ReplaceAll(good+good, "\n", "\n> "),
		"OpenSSL's notes":   "Bag Attributes\n  localKeyID: 01\n" + good + "---\nsubject=CN=ca\n" + good,
		"fingerprint":       good + strings.Repeat("ab", 32) + "\nRoot CA\n=======\n" + good,
		"headings":          "--- BEGIN OUR CAS ---\n" + good + "--ROOT CERTIFICATE--\n" + good + "--- END ---\n",
		"dividers":          strings.Repeat("/", 72) + "\n" + good + strings.Repeat("+", 72) + "\n" + good,
		"commented block":   good + "# " + strings.ReplaceAll(good, "\n", "\n# ") + "\n" + good,
		"commented opening": good + "#" + good + good,
	} {
		blocks, err := savedtext.PEMBlocks([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if len(blocks) != 2 {
			t.Errorf("%s: got %d blocks, want 2", name, len(blocks))
		}
	}
}

func TestCheckCertificatesFindsWhatAPoolSkips(t *testing.T) {
	t.Parallel()
	for label, skipped := range map[string]bool{"CERTIFICATE": true, "PKCS7": true, "PRIVATE KEY": false} {
		if err := savedtext.CheckCertificates([]byte(sampleBlock(label))); (err != nil) != skipped {
			t.Errorf("%s: got %v, want an error: %t", label, err, skipped)
		}
	}
}
