//go:build slow

package consoletest

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

const snippetInput = "a release\n"

// workspace is a directory with the files that the snippets name.
type workspace struct {
	t   *testing.T
	dir string
	env []string
}

func newWorkspace(t *testing.T, token string) workspace {
	dir := t.TempDir()
	must(t, os.Symlink(apitest.Binary(t), filepath.Join(dir, "signet")))
	for _, name := range []string{"app.tar.gz", "data.txt"} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(snippetInput), 0o600))
	}
	return workspace{t, dir, []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "SIGNET_TOKEN=" + token,
	}}
}

func (w workspace) run(program string, args ...string) string {
	w.t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = w.dir, w.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// shell runs a script, or skips the test if one of the tools is missing.
func (w workspace) shell(script string, tools ...string) string {
	w.t.Helper()
	for _, tool := range tools {
		apitest.Tool(w.t, tool)
	}
	return w.run("sh", "-ec", script)
}

// result runs a tool's snippet, and returns its signature, HMAC, or ciphertext in the API's form.
func (w workspace) result(tool, snippet string) string {
	find := regexp.MustCompile(`vault:v1:[\w+/=]+`).FindString
	switch tool {
	case "CLI":
		_, file, _ := strings.Cut(snippet, "> ")
		return find(w.shell(snippet + "cat " + file))
	case "curl":
		return find(w.shell(snippet, "curl", "openssl"))
	case "Python":
		const python = "/usr/bin/python3"
		if exec.Command(python, "-c", "import hvac").Run() != nil {
			w.t.Skip("python3-hvac is not installed")
		}
		return find(w.run(python, "-c", snippet))
	case "cosign":
		if !strings.Contains(snippet, "--signing-config signing.json --trusted-root trust.json") {
			w.t.Fatal("the snippet would contact a public transparency log")
		}
		w.shell(snippet, "cosign")
		var bundle struct{ MessageSignature struct{ Signature string } }
		must(w.t, json.Unmarshal([]byte(w.shell("cat app.sigstore.json")), &bundle))
		return "vault:v1:" + bundle.MessageSignature.Signature
	default:
		w.shell(strings.Replace(snippet, apitest.InstalledModule, apitest.Module(w.t), 1), "openssl", "pkcs11-tool")
		return "vault:v1:" + base64.StdEncoding.EncodeToString([]byte(w.shell("cat app.sig")))
	}
}

// Every snippet runs as shown, with the policy that Grant access proposes for its key.
func TestSnippetsRunAsShown(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/mounts/team/eu", object{"type": "transit"})
	p := logIn(t, n, n.Root(), "#/keys")
	input := base64.StdEncoding.EncodeToString([]byte(snippetInput))
	for _, key := range []struct {
		mount, name, gives, tools string
		settings                  object
	}{
		{"team/eu", "ec", "signature", "CLI,curl,Python,cosign,git,PKCS #11", object{"type": "ecdsa-p256"}},
		{"transit", "p384", "signature", "CLI,curl,Python,git,PKCS #11", object{"type": "ecdsa-p384"}},
		{"transit", "rsa", "signature", "CLI,curl,Python,git,PKCS #11", object{"type": "rsa-2048"}},
		{"transit", "ed", "signature", "CLI,curl,Python,git", object{"type": "ed25519"}},
		{"transit", "pq", "signature", "CLI,curl,Python", object{"type": "ml-dsa", "parameter_set": "44"}},
		{"transit", "mac", "hmac", "CLI,curl,Python", object{"type": "hmac", "key_size": 32}},
		{"transit", "aes", "ciphertext", "CLI,curl,Python", object{}},
		{"transit", "derived", "ciphertext", "CLI", object{"derived": true}},
	} {
		at := func(verb string) string { return key.mount + "/" + verb + "/" + key.name }
		n.Must(at("keys"), key.settings)
		query := "?mount=" + key.mount + "&key=" + key.name
		p.visit("#/grant" + query)
		p.Click("Service")
		p.Fill(grantName, key.name)
		apply(t, n, "--yes", p.code())
		token := n.NewToken(key.name)

		p.visit("#/keys" + query)
		p.Await("Use with " + strings.ReplaceAll(key.tools, ",", " ") + " Copy")
		for tool := range strings.SplitSeq(key.tools, ",") {
			p.Click(tool)
			snippet := p.code()
			t.Run(key.name+" "+tool, func(t *testing.T) {
				w := newWorkspace(t, token)
				if tool == "git" {
					w.shell(`git init -q; git config user.name Ana; git config user.email ana@example.com
						git commit -q --allow-empty -m first
						`+snippet+`git config user.signingKey | sed 's/^key::/ana@example.com /' > signers
						git -c gpg.ssh.allowedSignersFile=signers verify-tag v1.0.0`, "git", "ssh-keygen")
					return
				}
				body := object{key.gives: w.result(tool, snippet)}
				if key.name == "derived" {
					body["context"] = []byte("tenant-1")
				}
				if key.gives == "ciphertext" {
					if r := n.Post(at("decrypt"), n.Root(), body); r.Text("data", "plaintext") != input {
						t.Errorf("decrypting: %s", r)
					}
					return
				}
				body["input"] = input
				if r := n.Post(at("verify"), n.Root(), body); r.At("data", "valid") != true {
					t.Errorf("verifying: %s", r)
				}
			})
		}
	}
}

func TestSnippetsAskForApproval(t *testing.T) {
	t.Parallel()
	n, idp := apitest.New(t, apitest.Settings(withLoopback)), mockissuer.Start(t)
	addApprovers(n, idp)
	n.Must("transit/keys/release", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/release/approval-rule", object{"auth_mount": "oidc", "role": "staff", "approvers": "ana", "required": 1})
	n.Policy("signer", `path "transit/sign/*" { capabilities = ["update"] }`)
	job := appRoleToken(n, "build", object{"token_policies": "approver,signer"})
	p := signOnAs(t, n, idp, "ana", "#/keys?key=release")
	for _, tool := range []string{"git", "PKCS #11", "CLI"} {
		p.Click(tool)
		if !strings.Contains(p.code(), " --ask ") {
			t.Fatalf("the snippet doesn't ask for approval:\n%s", p.code())
		}
	}

	w := newWorkspace(t, job)
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", strings.Replace(p.code(), "\nsignet", "\nexec signet", 1))
	cmd.Dir, cmd.Env = w.dir, w.env
	must(t, cmd.Start())
	p.visit("#/approvals")
	p.Click("Sign 1 digest with release")
	p.Click("Approve")
	p.Click("Approve")
	must(t, cmd.Wait())
}
