//go:build slow

package sealing_test

import (
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestExecSeal(t *testing.T) {
	t.Parallel()
	dir, wrap, unwrap := fixture.FakeHSM(t)
	n := apitest.New(t, apitest.SealedBy(fixture.ExecSeal([]string{wrap, "to wrap"}, []string{unwrap}, `name = "module/1"`)), apitest.Shares(3, 2))
	kept, err := os.ReadFile(filepath.Join(dir, "1"))
	apitest.NoError(t, err)
	if len(kept) != 64 {
		t.Errorf("the command got %d bytes", len(kept))
	}
	n.TrackSecret("the root key as text", string(kept))
	n.TrackSecret("the root key", hex.EncodeToString(rawOf(t, string(kept))))
	for range 3 {
		n.Restart()
		n.AwaitUnsealed()
	}
	if ok, failed := unsealedBy(t, n, "exec"); ok != 4 || failed != 0 {
		t.Errorf("%d unseals, %d failures", ok, failed)
	}
	apitest.NoError(t, os.Rename(filepath.Join(dir, "1"), filepath.Join(dir, "away")))
	n.Restart()
	awaitUnsealError(t, n, "the exec seal module/1: its unwrap command exited with status 1")
	if !strings.Contains(n.Log(), "No such file or directory") {
		t.Error("what the command said is not in the log")
	}
	apitest.NoError(t, os.Rename(filepath.Join(dir, "away"), filepath.Join(dir, "1")))
	n.AwaitUnsealed()
}

// An unwrap command that hangs, floods its output, fails or returns the wrong data does not unseal
// the node. If the command prints key material, the node does not log it.
func TestExecSealCommandFailures(t *testing.T) {
	t.Parallel()
	dir, wrap, unwrap := fixture.FakeHSM(t)
	block := func(unwrap string) string {
		return fixture.ExecSeal([]string{wrap, "to wrap"}, []string{unwrap}, `timeout = "1s"`)
	}
	n := apitest.New(t, apitest.SealedBy(block(unwrap)), apitest.Shares(3, 2))
	kept, err := os.ReadFile(filepath.Join(dir, "1"))
	apitest.NoError(t, err)
	n.TrackSecret("the root key as text", string(kept))
	n.TrackSecret("the root key", hex.EncodeToString(rawOf(t, string(kept))))
	child := filepath.Join(dir, "child")
	for _, c := range []struct{ name, text, why string }{
		{"hangs", fmt.Sprintf("sleep 600 & echo $! > %s; wait", child), "did not finish within 1s and was stopped"},
		{"floods", "exec yes", "printed more than 16384 bytes and was stopped"},
		{"is silent", "exit 0", "produced no output"},
		{"fails", "exit 7", "exited with status 7"},
		{"dies", "kill -9 $$", "was killed by a signal"},
		{"gives something else", "echo hello", "not a Signet root key"},
		{"gives another key", `head -c 48 /dev/urandom | base64`, "not a Signet root key"},
		{"tells", fmt.Sprintf("cat %[1]s/1; cat %[1]s/1 >&2; exit 3", dir), "exited with status 3"},
		{"tells in hex", fmt.Sprintf("base64 -d %[1]s/1 | od -An -tx1 >&2; exit 4", dir), "exited with status 4"},
		{"traces", fmt.Sprintf("set -x; x=$(cat %[1]s/1); echo $x; exit 5", dir), "exited with status 5"},
		{"floods stderr", "yes >&2 & sleep 2", "did not finish within 1s"},
		{"leaves somebody behind", fmt.Sprintf("sleep 600 & echo $! > %s; echo x", child), "left a process behind"},
	} {
		n.SealBy(block(fixture.Script(t, "unwrap", c.text)))
		n.Restart()
		awaitUnsealError(t, n, c.why)
		n.Unseal()
		if strings.Contains(c.text, child) {
			n.Stop() // keep the node from running the unwrap command again
			awaitExit(t, child)
			n.Start()
			n.Unseal()
		}
	}
	if !strings.Contains(n.Log(), "are not shown") {
		t.Error("a message with the root key was not held back")
	}
	badWraps(t, n, wrap)
}

// awaitExit waits for the process whose PID is in file to exit.
func awaitExit(t *testing.T, file string) {
	t.Helper()
	pid, err := os.ReadFile(file)
	apitest.NoError(t, err)
	poll.Eventually(t, "the process that the command started exits", func() bool {
		stat, err := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/stat")
		return err != nil || strings.Contains(string(stat), ") Z ")
	})
}

// badWraps checks that a seal migration rejects two faulty configurations. In the first, the wrap
// command returns the key unchanged. In the second, unwrapping does not return the original key.
func badWraps(t *testing.T, n *apitest.Node, wrap string) {
	t.Helper()
	n.SealBy(fixture.ExecSeal([]string{"/bin/cat"}, []string{"/bin/cat"}))
	n.Restart()
	n.Unseal()
	apitest.WantText(t, apitest.WantError(t, n.Post("sys/migrate-seal", n.Root(), nil), 502, "seal_unavailable"), "in plaintext")
	n.SealBy(fixture.ExecSeal([]string{wrap, "to wrap"}, []string{"/bin/cat"}))
	n.Restart()
	n.Unseal()
	apitest.WantText(t, apitest.WantError(t, n.Post("sys/migrate-seal", n.Root(), nil), 502, "seal_unavailable"), "unwrapped a different value")
}

func TestSealConfigurationsThatAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	apitest.NoError(t, os.Chmod(dir, 0o700)) // make the directory private, whatever the umask is
	loose := filepath.Join(dir, "loose")
	apitest.NoError(t, os.WriteFile(loose, []byte("#!/bin/sh\n"), 0o700))
	apitest.NoError(t, os.Chmod(loose, 0o722))
	open := filepath.Join(dir, "open", "wrap")
	apitest.NoError(t, os.Mkdir(filepath.Dir(open), 0o700))
	apitest.NoError(t, os.WriteFile(open, []byte("#!/bin/sh\n"), 0o700))
	apitest.NoError(t, os.Chmod(filepath.Dir(open), 0o777))
	begin := fmt.Sprintf("data_dir = %q\napi_addr = \"https://signet.example\"\nlistener \"tcp\" {\n  address = \"127.0.0.1:18277\"\n  tls_disable = true\n}\n", filepath.Join(dir, "data"))
	transit := func(fields ...string) string {
		return "seal \"transit\" {\n  " + strings.Join(fields, "\n  ") + "\n}\n"
	}
	key, token := `key_name = "unseal"`, `token_file = "/x"`
	for what, c := range map[string]struct{ text, says string }{
		"no address":          {transit(key, token), "address: must be a URL"},
		"no key":              {transit(`address = "https://a"`, token), "key_name"},
		"a strange key":       {transit(`address = "https://a"`, token, `key_name = "../x"`), "signet.hcl:10: configuration"},
		"plaintext":           {transit(`address = "http://192.0.2.1"`, key, token), ":8: address: http is for loopback"},
		"no token":            {transit(`address = "https://a"`, key), "set either token or token_file"},
		"two tokens":          {transit(`address = "https://a"`, key, token, `token = "x"`), "set either"},
		"a password":          {transit(`address = "https://u:geheim@a"`, key, token), "must be a URL"},
		"no CA":               {transit(`address = "https://a"`, key, token, `tls_ca_cert = "/nonexistent"`), "tls_ca_cert"},
		"half a certificate":  {transit(`address = "https://a"`, key, token, `tls_client_key = "/nonexistent"`), "or neither"},
		"a bad duration":      {transit(`address = "https://a"`, key, token, `timeout = "soon"`), "timeout"},
		"a long duration":     {transit(`address = "https://a"`, key, token, `timeout = "2m"`), "1s and 1m"},
		"an unknown field":    {transit(`address = "https://a"`, key, token, `tls_skip_verify = true`), "tls_skip_verify"},
		"commands of transit": {transit(`address = "https://a"`, key, token, `wrap = ["/bin/cat"]`), "can't run commands"},
		"itself":              {transit(`address = "http://127.0.0.1:18277"`, key, token), "is this node itself"},
		"itself by localhost": {transit(`address = "http://localhost:18277"`, key, token), "is this node itself"},
		"itself by api_addr":  {transit(`address = "https://SIGNET.example:443"`, key, token), "is this node itself"},
		"two of one name":     {transit(`address = "https://a"`, key, token) + transit(`address = "https://b"`, key, token), "give one of them another name"},
		"four": {transit(`address = "https://a"`, key, token, `name="a"`) + transit(`address = "https://a"`, key, token, `name="b"`) +
			transit(`address = "https://a"`, key, token, `name="c"`) + transit(`address = "https://a"`, key, token, `name="d"`), "at most 3"},
		"beside shamir":       {transit(`address = "https://a"`, key, token) + "seal \"shamir\" {}\n", "shamir cannot be combined with other seals"},
		"shamir with a field": {"seal \"shamir\" {\n  name = \"x\"\n}\n", "must be empty"},
		"no commands":         {"seal \"exec\" {}\n", "wrap: must be a list"},
		"a relative command":  {fixture.ExecSeal([]string{"cat"}, []string{"/bin/cat"}), "absolute path"},
		"a missing command":   {fixture.ExecSeal([]string{"/bin/cat"}, []string{"/nonexistent"}), "unwrap: stat /nonexistent"},
		"a loose command":     {fixture.ExecSeal([]string{loose}, []string{"/bin/cat"}), "can be written by others"},
		"a directory":         {fixture.ExecSeal([]string{dir}, []string{"/bin/cat"}), "not an executable file"},
		"in an open place":    {fixture.ExecSeal([]string{open}, []string{"/bin/cat"}), "any user can replace the command in"},
		"exec with a token":   {fixture.ExecSeal([]string{"/bin/cat"}, []string{"/bin/cat"}, token), "supports only the fields"},
	} {
		out := fixture.RejectedConfig(t, begin+c.text)
		if c.says == "signet.hcl:10: configuration" {
			c.says = "signet.hcl:10: key_name"
		}
		if !strings.Contains(out, c.says) || strings.Contains(out, "geheim") {
			t.Errorf("%s: %s", what, out)
		}
	}
}
