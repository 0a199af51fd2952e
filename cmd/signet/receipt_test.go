//go:build linux || darwin

package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// A third party needs none of Signet's code: the trust file is a tlog-policy, and the receipt a
// tlog-proof of a line of the log.
func TestTorchwoodAcceptsAReceipt(t *testing.T) {
	testtier.SkipIfQuick(t, "starts a daemon")
	t.Parallel()
	dir := t.TempDir()
	address, stop, err := startDaemon(dir, "--dev", "--dev-root-token", "root", "--listen", "127.0.0.1:0", "--data-dir", "data")
	defer stop()
	if err != nil {
		t.Fatal(err)
	}
	signet := func(args ...string) []byte {
		cmd := exec.Command("signet", args...)
		cmd.Env = []string{"HOME=" + dir, "SIGNET_ADDR=" + address, "SIGNET_TOKEN=root"}
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(args, err)
		}
		return out
	}
	signet("key", "create", "web", "--type", "ed25519")
	line := bytes.TrimSpace(signet("audit", "search", "--key", "web", "--type", "outcome", "-o", "json"))
	_, id, _ := bytes.Cut(line, []byte(`"request_id":"`))
	id, _, _ = bytes.Cut(id, []byte(`"`))
	receipt := signet("audit", "prove", "--request-id", string(id))

	policy, err := torchwood.ParsePolicy(signet("audit", "trust"))
	if err != nil {
		t.Fatal(err)
	}
	if err := torchwood.VerifyProof(policy, tlog.RecordHash(line), receipt); err != nil {
		t.Errorf("%v\n%s", err, receipt)
	}
	if torchwood.VerifyProof(policy, tlog.RecordHash(bytes.Replace(line, []byte("web"), []byte("app"), 1)), receipt) == nil {
		t.Error("the receipt proves another line too")
	}
	extra, err := torchwood.ProofExtraData(receipt)
	log, _ := os.ReadFile(filepath.Join(dir, "data", "audit", "audit.log"))
	if line = append(line, '\n'); err != nil || !bytes.HasPrefix(extra, line) || !bytes.Contains(log, line) {
		t.Errorf("the extra data does not begin with the log's line: %v\n%s", err, extra)
	}
}
