//go:build linux || darwin

package servercmd

import (
	"crypto/x509"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/tlscmd"
	"github.com/signet-kms/signet/test/harness/secrettest"
	"github.com/signet-kms/signet/test/harness/testca"
)

// A company's CA often issues through an intermediate, and won't name loopback.
func TestPrepareWithCertificateThatLacksLoopback(t *testing.T) {
	t.Parallel()
	root := testca.Root(t, "root")
	intermediate := root.CA(t, "intermediate")
	leaf := intermediate.Client(t, "n1", func(c *testca.Cert) {
		c.DNSNames = []string{"n1.example.com"}
		c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	})

	c := &cli.Env{Stdout: io.Discard, Stderr: io.Discard}
	certDir := t.TempDir()
	err := writeNewTree(c, certDir, []plannedFile{
		newFile("ca.crt", []byte(root.PEM()), modePublic),
		newFile("n1.crt", []byte(leaf.PEM()+intermediate.PEM()), modePublic),
		newFile("n1.key", []byte(leaf.KeyPEM(t)), modePrivate),
	})
	if err != nil {
		t.Fatal(err)
	}

	var output strings.Builder
	c.Stdout = &output
	dir := t.TempDir()
	cmd := newPrepareCommand(c)
	cmd.SetArgs([]string{"n1.example.com", "--audit-keep-for", "1y", "--cert-dir", certDir, "--dir", dir})
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}

	configuration, err := os.ReadFile(filepath.Join(dir, "n1", "signet.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(configuration), `= "n1.example.com:8200"`) {
		t.Errorf("the node doesn't listen on its own address:\n%s", configuration)
	}
	if !strings.Contains(output.String(), "SIGNET_ADDR='https://n1.example.com:8200'") {
		t.Errorf("the init command doesn't use that address:\n%s", output.String())
	}
}

func TestFailedPrepareLeavesNoFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := newFile(filepath.Join("n1", "tls.key"), []byte("key"), modePrivate)

	if err := writeNewTree(new(cli.Env), dir, []plannedFile{file, file}); err == nil {
		t.Fatal("the second file replaced the first")
	}

	left, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(left) > 0 {
		t.Errorf("the directory still contains %v", left)
	}
}

func TestPreparedKeysAreRedacted(t *testing.T) {
	t.Parallel()
	const key = "the-private-key"
	secrettest.CheckHidden(t, newFile("tls.key", []byte(key), modePrivate), key)
	secrettest.CheckHidden(t, tlscmd.NodePair{Key: []byte(key)}, key)
	secrettest.CheckHidden(t, &tlscmd.Source{CAKey: []byte(key)}, key)
}
