//go:build slow

package consoletest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// setup returns a snippet on the page that follows a grant.
func (p *page) setup(index int) string {
	return p.Eval(fmt.Sprintf(`document.querySelectorAll(".code pre")[%d].textContent`, index))
}

func (w *workspace) setenv(variables map[string]string) {
	for name, value := range variables {
		w.env = append(w.env, name+"="+value)
	}
}

func (w workspace) write(name, text string) {
	name = filepath.Join(w.dir, name)
	must(w.t, os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600))
}

// The next four functions prepare a workspace as the caller's platform would, and return the script that logs in.

func setUpGitHub(p *page, w *workspace, idp *mockissuer.Issuer) string {
	var job struct {
		Permissions, Env map[string]string
		Steps            []struct{ Run string }
	}
	must(w.t, yaml.Unmarshal([]byte(p.setup(0)), &job))

	idp.Handle("/id-token", func(w http.ResponseWriter, r *http.Request) {
		if job.Permissions["id-token"] != "write" || r.Header.Get("Authorization") != "Bearer runner" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_ = json.NewEncoder(w).Encode(object{"value": idp.Token(object{
			"aud":           r.FormValue("audience"),
			"repository_id": "42",
			"repository":    "acme/shop",
			"ref":           "refs/heads/main",
			"run_id":        "7",
		})})
	})
	w.write("ca.pem", idp.CA)
	w.setenv(job.Env)
	w.setenv(map[string]string{
		"RUNNER_TEMP":                    w.dir,
		"CURL_CA_BUNDLE":                 "ca.pem",
		"ACTIONS_ID_TOKEN_REQUEST_TOKEN": "runner",
		"ACTIONS_ID_TOKEN_REQUEST_URL":   idp.URL + "/id-token?api-version=2",
	})
	return job.Steps[0].Run
}

func setUpGitLab(p *page, w *workspace, idp *mockissuer.Issuer) string {
	var job struct {
		IDTokens  map[string]struct{ Aud string } `yaml:"id_tokens"`
		Variables map[string]string
		Script    []string
	}
	must(w.t, yaml.Unmarshal([]byte(p.setup(0)), &job))

	for name, token := range job.IDTokens {
		job.Variables[name] = idp.Token(object{
			"aud":           token.Aud,
			"project_id":    "42",
			"project_path":  "acme/shop",
			"ref":           "main",
			"ref_type":      "branch",
			"ref_protected": "true",
			"pipeline_id":   "7",
		})
	}
	w.setenv(job.Variables)
	return strings.Join(job.Script, "\n") + "\n"
}

func setUpPod(p *page, w *workspace, idp *mockissuer.Issuer) string {
	type source struct {
		Token struct{ Path, Audience string } `yaml:"serviceAccountToken"`
	}
	var pod struct {
		Metadata struct{ Namespace string }
		Spec     struct {
			Account    string `yaml:"serviceAccountName"`
			Containers []struct {
				Env    []struct{ Name, Value string }
				Mounts []map[string]string `yaml:"volumeMounts"`
			}
			Volumes []struct{ Projected struct{ Sources []source } }
		}
	}
	must(w.t, yaml.Unmarshal([]byte(p.setup(0)), &pod))

	container := pod.Spec.Containers[0]
	token := pod.Spec.Volumes[0].Projected.Sources[0].Token
	subject := "system:serviceaccount:" + pod.Metadata.Namespace + ":" + pod.Spec.Account
	idp.Handle("/apis/authentication.k8s.io/v1/tokenreviews", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(object{"status": object{
			"authenticated": true,
			"user":          object{"username": subject, "uid": "1"},
			"audiences":     []string{token.Audience},
		}})
	})

	// The workspace stands for the container's root directory.
	jwt := idp.Token(object{"sub": subject, "aud": token.Audience})
	w.write(filepath.Join(container.Mounts[0]["mountPath"], token.Path), jwt)
	for _, variable := range container.Env {
		w.setenv(map[string]string{variable.Name: strings.TrimPrefix(variable.Value, "/")})
	}
	return p.setup(1)
}

func setUpService(p *page, w *workspace, _ *mockissuer.Issuer) string {
	p.Await("Role ID")
	p.Click("Create secret ID")
	p.Click("Create")
	p.Await("shown only this once")
	for i, name := range []string{"role-id", "secret-id"} {
		w.write(name, p.Eval(fmt.Sprintf(`document.querySelectorAll("dialog .copyable code")[%d].textContent`, i))+"\n")
	}
	p.Click("Done")
	return p.setup(0) + p.setup(1)
}

// After each caller's setup, the key's snippets work, and the token can't outlive the lifetime in the form.
func TestSetupSnippetsRunAsShown(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Settings(withLoopback))
	idp := mockissuer.Start(t)
	n.Must("transit/keys/release", object{"type": "ecdsa-p256"})
	n.Must("sys/auth/team/apps", object{"type": "approle"})
	n.Must("sys/auth/pods", object{"type": "kubernetes"})
	n.Must("auth/pods/config", object{
		"kubernetes_host":      idp.URL,
		"kubernetes_ca_cert":   idp.CA,
		"token_reviewer_jwt":   idp.Token(nil),
		"disable_local_ca_jwt": true,
	})

	p := logIn(t, n, n.Root(), "#/keys?key=release")
	use := p.code()
	p.Click("curl")
	use += p.code()

	for _, c := range []struct {
		name, caller string
		fields       []string
		setUp        func(*page, *workspace, *mockissuer.Issuer) string
	}{
		{"github", "CI job", []string{"Repository ID", "42"}, setUpGitHub},
		{"gitlab", "CI job", []string{"Platform", "gitlab", "Project ID", "42"}, setUpGitLab},
		{"pod", "Pod", []string{"Namespace", "shop", "Service account", "web"}, setUpPod},
		{"service", "Service", []string{"Login method", "team/apps"}, setUpService},
	} {
		p.Click("Grant access")
		p.Click(c.caller)
		p.fill(append(c.fields, grantName, c.name)...)
		if c.caller == "CI job" {
			p.fill("OIDC discovery URL", idp.URL, "CA certificate", idp.CA)
			p.Await(`"` + idp.URL + `"`)
		}
		p.Click(grantButton)
		p.Await("Access granted.")
		if c.caller == "Pod" {
			p.check("grant-done-pod")
		}

		w := newWorkspace(t, "")
		login := c.setUp(p, &w, idp)
		w.shell(login+use+"printenv SIGNET_TOKEN > token", "curl", "openssl")

		token := strings.TrimSpace(readFile(t, filepath.Join(w.dir, "token")))
		if c.caller != "CI job" { // a job's batch token can't be renewed
			wantStatus(t, n.Post("auth/token/renew-self", token, object{"increment": "768h"}), http.StatusOK)
		}
		ttl, err := strconv.Atoi(fmt.Sprint(n.Get("auth/token/lookup-self", token).At("data", "ttl")))
		must(t, err)
		if ttl > 600 {
			t.Errorf("%s: the token lasts for %v seconds, want at most 600", c.name, ttl)
		}
		p.Click("View key")
	}

	p.Await("Batch tokens aren't counted")
	p.lacks("This result is incomplete")
}
