//go:build slow

package deployment_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// The token and the key are made as in docs/operate/auto-unseal.md. Not parallel: SoftHSM gets its settings
// from the environment.
func TestSoftHSM(t *testing.T) {
	const module, pin = softhsm.Module, softhsm.PIN
	need(t, "softhsm2-util", "pkcs11-tool", "gcc")
	if _, err := os.Stat(module); err != nil {
		t.Skipf("%s is not installed", module)
	}
	program, dir := build(t, "signet-seal-pkcs11", "1"), t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, []byte(text+"\n"), 0o440))
		return path
	}
	store, err := softhsm.Create(t.TempDir())
	must(t, err)
	variable, settings, _ := strings.Cut(store.Setting(), "=")
	t.Setenv(variable, settings)
	tool := func(args ...string) { must(t, store.Tool(args...)) }
	for _, label := range []string{"unseal", "other", "twice", "twice"} {
		tool("--keygen", "--key-type", "AES:32", "--label", label, "--sensitive", "--private")
	}
	pinFile := file("pin", pin)
	block := func(token, key, pinFile string) string {
		return sealBlock("1m", program, "--module", module, "--token", token, "--key", key, "--pin-file", pinFile)
	}

	n := unsealingCluster(t, block("signet", "unseal", pinFile)).Followers()[0]
	n.TrackSecret("the PIN", pin)
	for _, c := range []struct{ block, status, logged string }{
		{block("signet", "unseal", file("wrong", "not-the-pin")), "access to the key is denied", "key unseal in token signet: the PIN is wrong"},
		{block("signet", "other", pinFile), "it is the right key", "key other in token signet: the input was wrapped with another key"},
		{block("signet", "twice", pinFile), "its arguments", "several keys have this label"},
		{block("unplugged", "unseal", pinFile), "is not available", "in token unplugged: no token has this label"},
	} {
		n.SealBy(c.block)
		wantFailure(t, n, c.status, c.logged)
	}
	tool("--delete-object", "--type", "secrkey", "--label", "unseal")
	n.SealBy(block("signet", "unseal", pinFile))
	wantFailure(t, n, "the key does not exist", "key unseal in token signet: no AES key has this label")

	fresh := apitest.New(t, apitest.Uninitialized(), apitest.SealedBy(block("signet", "unseal", pinFile)))
	r := fresh.Do("PUT", "sys/init", "", map[string]any{"recovery_shares": 1, "recovery_threshold": 1})
	if r.Code() != "seal_unavailable" || !strings.Contains(r.Errors(), "the key does not exist") || !strings.Contains(fresh.Log(), "no AES key has this label") {
		t.Errorf("init without the key: %s\n%s", r, fresh.Log())
	}
}
