package savedtext_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/test/harness/testca"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// editedBundle is a bundle in which someone has edited the block of the CA "old", and left that of "new" alone.
type editedBundle struct {
	text    string
	usesOld bool // Signet trusts "old" in a file, with a warning
	stored  bool // a stored value trusts "old", as it did in release 0.7.0
}

func editedBundles(t *testing.T) map[string]editedBundle {
	t.Helper()
	old := testca.Root(t, "old").PEM()
	current := testca.Root(t, "new").PEM()
	prefixed := func(prefix string) string {
		return prefix + strings.ReplaceAll(strings.TrimSpace(old), "\n", "\n"+prefix) + "\n"
	}
	ignored := func(text string) editedBundle { return editedBundle{text: text} }
	used := func(text string) editedBundle { return editedBundle{text: text, usesOld: true, stored: true} }

	return map[string]editedBundle{
		"every line":            ignored(prefixed("# ") + current),
		"every line, last":      ignored(current + prefixed("#")),
		"every line, CRLF":      ignored(strings.ReplaceAll(prefixed("# ")+current, "\n", "\r\n")),
		"every line, labeled":   ignored(prefixed("# old: ") + current),
		"every line, indented":  ignored(prefixed("  ## ") + current),
		"byte order mark":       ignored("\ufeff" + prefixed("# ") + current),
		"first line":            ignored("#" + old + current),
		"on one line":           ignored("# " + strings.ReplaceAll(old, "\n", " ") + "\n" + current),
		"a mention":             ignored("# Paste from -----BEGIN CERTIFICATE----- on.\n" + current),
		"first line, labeled":   {text: "# old: " + old + current, stored: true},
		"a label":               used("old: " + old + current),
		"another comment style": used("// " + old + current),
		"a semicolon":           used(current + ";" + old),
		"another dash":          used("-" + old + current),
		"first line indented":   used(current + " " + old),
		"indented":              used(prefixed("  ") + current),
		"quoted":                used(prefixed("> ") + current),
		"no line breaks":        used(strings.ReplaceAll(old, "\n", "") + "\n" + current),
	}
}

func hasOldCA(t *testing.T, blocks []*pem.Block) bool {
	t.Helper()
	found := false
	for _, block := range blocks {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatalf("parse a certificate: %v", err)
		}
		found = found || certificate.Subject.CommonName == "old"
	}
	return found
}

func TestEditedBlockIsIgnoredOrReported(t *testing.T) {
	t.Parallel()
	for name, bundle := range editedBundles(t) {
		t.Run(name, func(t *testing.T) {
			text := []byte(bundle.text)
			blocks, err := savedtext.PEMBlocks(text)
			if err != nil {
				t.Fatalf("read the blocks: %v", err)
			}
			if got := hasOldCA(t, blocks); got != bundle.usesOld {
				t.Errorf("uses the old CA: got %t, want %t", got, bundle.usesOld)
			}
			if warning := savedtext.CertificateWarning("ca", text); (warning != "") != bundle.usesOld {
				t.Errorf("got the warning %q, want one: %t", warning, bundle.usesOld)
			}
			if _, minor := savedtext.RepairWarning(text); minor {
				t.Error("the warning is minor, although the blocks differ in form")
			}

			stored, complete := savedtext.StoredBlocks(text)
			if !complete {
				t.Error("the stored value is incomplete")
			}
			if got := hasOldCA(t, stored); got != bundle.stored {
				t.Errorf("the stored value uses the old CA: got %t, want %t", got, bundle.stored)
			}

			ambiguous := bundle.stored != bundle.usesOld
			if err := savedtext.CheckStorable(text); (err != nil) != ambiguous {
				t.Errorf("storing it: got %v, want an error: %t", err, ambiguous)
			}
		})
	}
}

// TestEditedBlockIsIgnoredOrReported shows that Signet ignores or reports each of these blocks.
func TestOpenSSLSkipsTheEditedBlocks(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "it runs openssl")
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("openssl is not installed")
	}

	for name, bundle := range editedBundles(t) {
		file := filepath.Join(t.TempDir(), "bundle.pem")
		if err := os.WriteFile(file, []byte(bundle.text), 0o600); err != nil {
			t.Fatal(err)
		}

		der, err := exec.Command("openssl", "crl2pkcs7", "-nocrl", "-certfile", file, "-outform", "DER").Output()
		if err != nil {
			t.Fatalf("%s: openssl: %v", name, err)
		}

		// These are the common names in DER, each after its length.
		if bytes.Contains(der, []byte("\x03old")) {
			t.Errorf("%s: OpenSSL reads the old CA", name)
		}
		if !bytes.Contains(der, []byte("\x03new")) {
			t.Errorf("%s: OpenSSL doesn't read the new CA", name)
		}
	}
}

func TestRepairWarning(t *testing.T) {
	t.Parallel()
	ca := testca.Root(t, "ca").PEM()
	flat := strings.ReplaceAll(ca, "\n", " ")

	for name, c := range map[string]struct {
		text         string
		warns, minor bool
	}{
		"standard":               {"\ufeff" + strings.ReplaceAll(ca+"# a note\n"+ca, "\n", "\r\n"), false, false},
		"on one line":            {flat, true, true},
		"escaped":                {strings.ReplaceAll(ca, "\n", `\n`), true, true},
		"escaped, with a note":   {strings.ReplaceAll("# Root CA\n"+ca, "\n", `\n`), true, false},
		"one line, with a note":  {"# Root CA " + flat, true, false},
		"labeled":                {"ca: " + ca, true, false},
		"another type of block":  {strings.ReplaceAll(ca, "CERTIFICATE", "OLD CERTIFICATE"), true, false},
		"escaped, commented out": {strings.ReplaceAll("a note\n# old: "+ca, "\n", `\n`), false, false},
	} {
		warning, minor := savedtext.RepairWarning([]byte(c.text))
		if (warning != "") != c.warns {
			t.Errorf("%s: got the warning %q, want one: %t", name, warning, c.warns)
		}
		if minor != c.minor {
			t.Errorf("%s: minor is %t, want %t", name, minor, c.minor)
		}
	}
}

// An empty CA bundle would select the system's CAs.
func TestCommentedOutBundleIsNotEmpty(t *testing.T) {
	t.Parallel()
	if got := string(savedtext.PEM([]byte("#" + sampleBlock("CERTIFICATE")))); got != "#\n" {
		t.Errorf("got %q, want only the comment", got)
	}
}

func TestStorableRemovesOnlyCommentedOutBlocks(t *testing.T) {
	t.Parallel()
	old := testca.Root(t, "old").PEM()
	current := testca.Root(t, "new").PEM()

	if got, want := savedtext.Storable("#"+old+current), "#\n"+current; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, text := range []string{"", "#" + old, "# A note\r\n " + current, "# old: " + old + current, `{"kty":"EC"}`} {
		if got := savedtext.Storable(text); got != text {
			t.Errorf("got %q, want the unchanged text %q", got, text)
		}
	}
}

func TestCommentOnOneLineEndsWithItsBlock(t *testing.T) {
	t.Parallel()
	bundle := "# " + testca.Root(t, "old").PEM() + testca.Root(t, "new").PEM()

	blocks, err := savedtext.PEMBlocks([]byte(strings.ReplaceAll(bundle, "\n", " ")))
	if err != nil {
		t.Fatalf("read the blocks: %v", err)
	}
	if len(blocks) != 1 {
		t.Errorf("got %d blocks, want 1", len(blocks))
	}
	if hasOldCA(t, blocks) {
		t.Error("the old CA is in use")
	}
}
