// Package softhsm creates a throwaway PKCS #11 token for the benchmark and the release data. It needs Debian's packages
// softhsm2 and opensc.
package softhsm

import (
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Module is the path of SoftHSM's library, and PIN is the PIN of every token that this package creates.
const (
	Module = "/usr/lib/softhsm/libsofthsm2.so"
	PIN    = "throwaway"
)

const deviceBlock = `
device "hsm" {
  command    = [%q, "serve", "--module", %q, "--token", "signet", "--pin-file", %q]
  key_prefix = "signet-"
}
`

// Create makes a token in an empty directory, and returns a node's configuration for it as the device "hsm". program is
// the path of signet-seal-pkcs11. Create sets SOFTHSM2_CONF, so that every later child process uses this token.
func Create(dir, program string) (config string, err error) {
	settings := filepath.Join(dir, "softhsm2.conf")
	pinFile := filepath.Join(dir, "pin")
	tokens := filepath.Join(dir, "tokens")
	err = errors.Join(
		os.MkdirAll(tokens, 0o700),
		os.WriteFile(settings, []byte("directories.tokendir = "+tokens+"\n"), 0o600),
		os.WriteFile(pinFile, []byte(PIN), 0o600),
		os.Setenv("SOFTHSM2_CONF", settings),
	)
	if err != nil {
		return "", err
	}

	err = run("softhsm2-util", "--init-token", "--free", "--label", "signet", "--pin", PIN, "--so-pin", PIN)
	return fmt.Sprintf(deviceBlock, program, Module, pinFile), err
}

// Generate creates a key pair in the token. keyType is a value of pkcs11-tool's --key-type, such as "rsa:3072".
func Generate(label, keyType string) error {
	return run("pkcs11-tool", "--module", Module, "--token-label", "signet", "--pin", PIN,
		"--keypairgen", "--key-type", keyType, "--label", label, "--id", fmt.Sprintf("%x", label))
}

// Import copies a private key and its public key into the token. It leaves a PEM file of the key in dir.
func Import(dir, label string, pkcs8 []byte) error {
	file := filepath.Join(dir, label+".pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}), 0o600); err != nil {
		return err
	}

	return run("softhsm2-util", "--import", file, "--token", "signet", "--pin", PIN,
		"--label", label, "--id", fmt.Sprintf("%x", label))
}

func run(program string, args ...string) error {
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", program, err, out)
	}
	return nil
}
