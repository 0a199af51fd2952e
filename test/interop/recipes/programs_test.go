//go:build slow

package recipes

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/daemon"
)

// row is a recipe's line in the table of scripts/recipes.
type row struct{ client, version string }

// report logs the row, with the test's result, when the test ends.
func report(t *testing.T, client, version string) *row {
	r := &row{client, version}
	t.Cleanup(func() {
		result := "passed"
		if t.Failed() {
			result = "FAILED"
		} else if t.Skipped() {
			result = "skipped"
		}
		// Output, unlike Log, does not replace the reason for a skip in the summary of scripts/test.
		_, _ = t.Output().Write([]byte(strings.Join([]string{"recipe", r.client, r.version, t.Name(), result}, "|") + "\n"))
	})
	return r
}

// program returns the path of a program, or skips the test.
func program(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed", name)
	}
	return path
}

// environment returns all variables for a client. None of the user's addresses, tokens, proxies or
// configuration files reach it, and it does not look for updates.
func environment(home string) []string {
	return []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + home,
		"CHECKPOINT_DISABLE=1", "SOPS_DISABLE_VERSION_CHECK=1", "TF_CLI_ARGS=-no-color", "TF_INPUT=0",
	}
}

// run runs a client of s in dir, and returns its output. The test ends if the client fails.
func (s server) run(dir string, env []string, name string, args ...string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.WaitDelay = dir, 10*time.Second
	cmd.Env = append(append(environment(dir), "VAULT_ADDR="+s.URL, "VAULT_TOKEN="+s.Token, "SERVER="+serverKind()), env...)
	// A script stops the servers that it started on SIGTERM.
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	daemon.SignalOnParentExit(cmd, syscall.SIGTERM)
	out, err := cmd.CombinedOutput()
	if err != nil {
		lines := bytes.Split(bytes.TrimSpace(out), []byte("\n"))
		s.t.Fatalf("%s: %v; its last lines:\n%s", cmd, err, bytes.Join(lines[max(0, len(lines)-40):], []byte("\n")))
	}
	return strings.TrimSpace(string(out))
}

// script runs a recipe of test/interop/recipes/scripts in an empty directory.
func (s server) script(name string, env ...string) {
	s.t.Helper()
	root, err := daemon.ModuleRoot()
	must(s.t, err)
	s.run(s.t.TempDir(), env, "bash", filepath.Join(root, "test", "interop", "recipes", "scripts", name+".sh"))
}

// needPrograms skips the test unless scripts are enabled and their programs are installed. It returns
// the client's version.
func needPrograms(t *testing.T, client string) string {
	t.Helper()
	if os.Getenv("SIGNET_TEST_RECIPES") == "" {
		t.Skip("needs SIGNET_TEST_RECIPES=1: see scripts/recipes")
	}
	for _, name := range []string{"bash", "jq", "openssl", "vault"} {
		program(t, name)
	}
	cmd := exec.Command(program(t, client), "--version")
	cmd.Env = environment(t.TempDir())
	out, err := cmd.CombinedOutput()
	must(t, err)
	return string(regexp.MustCompile(`\d+\.\d+\.\d+`).Find(out))
}

func TestVaultCommand(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"secrets", "auth", "transit", "certificates", "wrapping", "batch-tokens", "restore", "move"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := report(t, "vault", "-")
			r.version = needPrograms(t, "vault")
			var env []string
			if name == "restore" || name == "move" {
				env = append(env, "SOURCE_ADDR="+startVault(t).URL)
			}

			s := start(t)
			if name == "move" && serverKind() == "signet" {
				admin := administrator.LogIn(t, administrator.Server{Address: s.URL, Root: s.Token}, t.TempDir())
				env = append(env, "ADMIN_TOKEN="+admin.Token)
			}
			s.script("vault-"+name, env...)
		})
	}
}

func TestAutoUnseal(t *testing.T) {
	t.Parallel()
	r := report(t, "vault server", "-")
	r.version = needPrograms(t, "vault")
	start(t).script("auto-unseal", "FREE_ADDRESS="+daemon.AddressForTest(t))
}

func TestTerraform(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"mount", "transit", "key-sizes", "auth", "approle", "wrapped"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			plugins := needTerraform(t)
			start(t).script("terraform-"+name, plugins)
		})
	}
	t.Run("every-field", func(t *testing.T) {
		t.Parallel()
		plugins, id := needTerraform(t), identitiesWithoutCluster(t)
		id.start(t, serverKind()).script("terraform-every-field", plugins,
			"IDENTITIES="+id.dir, "ISSUER="+id.issuer.URL, "VAULT_CACERT="+id.path("ca.pem"))
	})
}

// needTerraform reports the test as Terraform's, or skips it. It returns the variable that a script needs.
// SIGNET_TERRAFORM_PLUGINS is a directory for "terraform init -plugin-dir" with the provider in it.
func needTerraform(t *testing.T) string {
	r := report(t, "terraform", "-")
	r.version = needPrograms(t, "terraform")
	plugins := os.Getenv("SIGNET_TERRAFORM_PLUGINS")
	versions, _ := os.ReadDir(filepath.Join(plugins, "registry.terraform.io", "hashicorp", "vault"))
	if len(versions) != 1 {
		t.Skip("SIGNET_TERRAFORM_PLUGINS must hold exactly one version of the provider hashicorp/vault")
	}
	r.version += ", provider " + versions[0].Name()
	return "TERRAFORM_PLUGINS=" + plugins
}
