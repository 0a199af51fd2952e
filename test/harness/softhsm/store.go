package softhsm

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const (
	// Module is the path of SoftHSM's library.
	Module = "/usr/lib/softhsm/libsofthsm2.so"
	// PIN is the user's PIN of every token.
	PIN = "the-pin-of-the-token"
)

// A Store is a directory with a SoftHSM token whose label is "signet", its settings, and a file with its PIN.
// Its methods return errors, so that programs can use it too. Most tests use a [Token] instead.
type Store struct{ dir string }

// Create makes a token without keys in dir. It needs Debian's packages softhsm2 and opensc.
func Create(dir string) (Store, error) {
	s := Store{dir: dir}
	err := errors.Join(
		os.MkdirAll(s.path("tokens"), 0o700),
		s.write("softhsm2.conf", "directories.tokendir = "+s.path("tokens")),
		s.write("pin", PIN),
	)
	if err != nil {
		return Store{}, err
	}

	return s, s.run("softhsm2-util", "--init-token", "--free", "--label", "signet", "--pin", PIN, "--so-pin", "officer")
}

// Setting returns the environment variable, as NAME=VALUE, that makes SoftHSM's library use this token.
func (s Store) Setting() string { return "SOFTHSM2_CONF=" + s.path("softhsm2.conf") }

// DeviceBlock returns a node's configuration for the token as the device "hsm", whose key prefix is "signet-".
// program is the path of signet-seal-pkcs11.
func (s Store) DeviceBlock(program string) string { return deviceBlock(s.command(program, Module), "") }

// command returns the command line of a device. env has further environment variables.
func (s Store) command(program, module string, env ...string) []string {
	command := append([]string{"/usr/bin/env", s.Setting()}, env...)
	return append(command, program, "serve", "--module", module, "--token", "signet", "--pin-file", s.path("pin"))
}

func deviceBlock(command []string, settings string) string {
	list, _ := json.Marshal(command) // strings always have an encoding
	return fmt.Sprintf("\ndevice \"hsm\" {\n command = %s\n key_prefix = \"signet-\"\n %s\n}\n", list, settings)
}

// Tool runs pkcs11-tool as the token's user.
func (s Store) Tool(args ...string) error {
	login := []string{"--module", Module, "--token-label", "signet", "--login", "--pin", PIN}
	return s.run("pkcs11-tool", append(login, args...)...)
}

// Generate creates a key pair of a type such as "EC:prime256v1" or "RSA:2048". flags are for pkcs11-tool.
func (s Store) Generate(label, keyType string, flags ...string) error {
	args := []string{"--keypairgen", "--key-type", keyType, "--label", label, "--usage-sign"}
	return s.Tool(append(args, flags...)...)
}

// Import copies a private key and its public key into the token. It leaves a PEM file of the key in the directory.
func (s Store) Import(label string, pkcs8 []byte) error {
	name := label + ".pem"
	if err := s.write(name, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}))); err != nil {
		return err
	}

	return s.run("softhsm2-util", "--import", s.path(name), "--token", "signet", "--pin", PIN,
		"--label", label, "--id", fmt.Sprintf("%x", label))
}

func (s Store) path(name string) string { return filepath.Join(s.dir, name) }

func (s Store) write(name, line string) error {
	return os.WriteFile(s.path(name), []byte(line+"\n"), 0o600)
}

func (s Store) run(program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), s.Setting())

	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %q: %w\n%s", program, args, err, out)
	}
	return nil
}
