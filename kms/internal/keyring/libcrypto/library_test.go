//go:build libcrypto && cgo && linux

package libcrypto

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// hostileConfig would leave libcrypto without any algorithm, and make its initialization fail.
const hostileConfig = `config_diagnostics = 1
openssl_conf = init
[init]
providers = providers
alg_section = algorithms
[providers]
missing = missing
[missing]
activate = 1
[algorithms]
default_properties = fips=yes
`

// earlierUser is a shared library that allocates through libcrypto before the program starts.
const earlierUser = `void *BN_new(void); __attribute__((constructor)) static void use(void) { BN_new(); }`

// The library is loaded once in a process, so each case runs in a child.
func TestLoading(t *testing.T) {
	if how := os.Getenv("SIGNET_TEST_LOAD"); how != "" {
		var file string
		var oldest uint32
		if _, err := fmt.Sscanf(how, "%s %x", &file, &oldest); err != nil {
			t.Fatal(err)
		}
		_, err := load(file, oldest)
		fmt.Printf("error: %v\n", err)
		return
	}
	t.Parallel()
	config := filepath.Join(t.TempDir(), "openssl.cnf")
	if err := os.WriteFile(config, []byte(hostileConfig), 0o600); err != nil {
		t.Fatal(err)
	}
	preload := filepath.Join(t.TempDir(), "user.so")
	cc := exec.Command("gcc", "-shared", "-fPIC", "-o", preload, "-xc", "-", "-l:"+libraryFile)
	cc.Stdin = strings.NewReader(earlierUser)
	if out, err := cc.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, c := range []struct{ how, env, want string }{
		{libraryFile + " 0", "OPENSSL_CONF=" + config, "error: <nil>"},
		{libraryFile + " 0", DisableVariable + "=1", DisableVariable + " is set"},
		{libraryFile + " 0", "GODEBUG=fips140=on", "FIPS 140-3 mode is on"},
		{libraryFile + " ffffffff", "", "is too old"},
		{"libcrypto.so.absent 0", "", "error: libcrypto.so.absent: "},
		{"libc.so.6 0", "", "undefined symbol: OpenSSL_version_num"},
		{libraryFile + " 0", "LD_PRELOAD=" + preload, "already uses libcrypto"},
	} {
		cmd := exec.Command(os.Args[0], "-test.run=^TestLoading$")
		cmd.Env = append(cmd.Environ(), "SIGNET_TEST_LOAD="+c.how, "GORACE=atexit_sleep_ms=0", c.env)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), c.want) {
			t.Errorf("%s %s: %v: %s, want %q", c.how, c.env, err, out, c.want)
		}
	}
}

// The self-test's checks notice wrong results, here those of another key.
func TestSelfTestNoticesWrongResults(t *testing.T) {
	t.Parallel()
	k := opened(t, selfTestKey())
	k.std = generated(t)
	for name, err := range map[string]error{
		"PKCS #1 v1.5": checkSignature(k, crypto.SHA256),
		"PSS":          checkSignature(k, &rsa.PSSOptions{Hash: crypto.SHA256}),
		"OAEP":         checkDecryption(k, crypto.SHA256),
	} {
		if err == nil {
			t.Errorf("%s passes", name)
		}
	}
	// With a wrong d, the repeated computation is wrong too.
	wrong := selfTestKey()
	wrong.D = big.NewInt(3)
	if k.lib.checkFault(wrong) == nil {
		t.Error("a faulty signature passes")
	}
}

func generated(t *testing.T) *rsa.PrivateKey {
	t.Helper()
	k, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	return k
}
