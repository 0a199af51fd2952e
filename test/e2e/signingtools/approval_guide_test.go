//go:build slow

package signingtools_test

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/poll"
)

// approvalGuideBlock returns the first code block of the approval guide that contains the words.
func approvalGuideBlock(t *testing.T, words string) string {
	t.Helper()
	return guideBlock(t, "signing/approvals.md", words)
}

// guideBlock returns the first code block of a page of the manual that contains the words.
func guideBlock(t *testing.T, name, words string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/" + name)
	apitest.NoError(t, err)

	for _, block := range regexp.MustCompile("(?s)```(?:console|hcl)\n(.*?)```").FindAllSubmatch(page, -1) {
		if text := string(block[1]); strings.Contains(text, words) {
			return text
		}
	}
	t.Fatalf("the guide has no block with %q", words)
	return ""
}

// replaceInGuide fails the test if old is missing, so that an edited guide can't send the node to a real provider.
func replaceInGuide(t *testing.T, text, old, replacement string) string {
	t.Helper()
	if !strings.Contains(text, old) {
		t.Fatalf("the guide no longer contains %q", old)
	}
	return strings.ReplaceAll(text, old, replacement)
}

// asAdministrator returns a copy of h for a person who has the standard admin role.
func (h *host) asAdministrator(nodes ...*apitest.Node) *host {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.URL())
	}

	server := administrator.Server{Address: strings.Join(addresses, ","), Root: nodes[0].Root()}
	return h.with("SIGNET_TOKEN=" + administrator.LogIn(h.T, server, h.TempDir()).Token)
}

// asGuideApprover returns a copy of h for a person who has logged in through the mock provider.
func (h *host) asGuideApprover(n *apitest.Node, provider *mockissuer.Issuer, name string) *host {
	return h.asGuidePerson(n, provider, "", name)
}

// asGuidePerson is like asGuideApprover for any role. An empty role selects the default.
func (h *host) asGuidePerson(n *apitest.Node, provider *mockissuer.Issuer, role, name string) *host {
	claims := mockissuer.Claims{
		"sub":            name,
		"email":          name + "@example.com",
		"email_verified": true,
		"groups":         []string{"release-approvers"},
	}
	provider.SetPerson(claims, claims)

	nonce := rand.Text()
	begun := n.Must("auth/oidc/oidc/auth_url",
		map[string]any{"role": role, "redirect_uri": callbackURL, "client_nonce": nonce})
	redirect := provider.Authorize(begun.Text("data", "auth_url"))
	login := n.Get("auth/oidc/oidc/callback?client_nonce="+nonce+"&"+redirect.RawQuery, "")
	apitest.WantStatus(h.T, login, http.StatusOK)
	return h.with("SIGNET_TOKEN=" + login.Text("auth", "client_token"))
}

// The job waits until both its JWT and its token's first TTL have run out. A long run waits the full two minutes for
// which a one-minute JWT is accepted, and other runs start with a JWT that has used up most of that time.
func TestApprovalGuide(t *testing.T) {
	apitest.Needs(t, "apt-ftparchive", "curl", "gpgv")
	t.Parallel()
	age := 90 * time.Second
	if apitest.Long() {
		age = 0
	}

	n := apitest.Dev(t)
	ci := mockissuer.StartPlain(t)
	provider := mockissuer.StartPlain(t)
	admin := newHost(t, n).asAdministrator(n).with("OIDC_CLIENT_SECRET=" + mockissuer.ClientSecret)

	setup := approvalGuideBlock(t, "approval_rule")
	setup = replaceInGuide(t, setup, "https://token.actions.githubusercontent.com", ci.URL)
	setup = replaceInGuide(t, setup, "https://id.example", provider.URL)
	setup = replaceInGuide(t, setup, `"10m"`, `"28s"`)
	admin.write("release.hcl", setup)
	t.Log(admin.run(replaceInGuide(t, approvalGuideBlock(t, "signet apply"), "signet apply", "signet apply --yes")))
	t.Log(admin.run(approvalGuideBlock(t, "signet pgp export release > release.asc")))
	admin.run("signet apply -f release.hcl --dry-run")

	approvers := []*host{admin.asGuideApprover(n, provider, "ana"), admin.asGuideApprover(n, provider, "bob")}
	approve := func(p *process, command string) {
		for _, approver := range approvers {
			t.Log(approver.with("ID=" + p.requestID()).run(command))
		}
		apitest.NoError(t, p.Wait())
		t.Log(p.log.String())
	}

	mint := func(issued time.Time) string {
		return ci.Token(mockissuer.Claims{
			"aud":           "https://signet.example",
			"iat":           issued.Unix(),
			"exp":           issued.Add(time.Minute).Unix(),
			"repository":    "acme/shop",
			"repository_id": "123456789",
			"ref":           "refs/heads/main",
			"run_id":        "4711",
		})
	}
	logIn := func(jwt string) apitest.Reply {
		return n.Post("auth/ci/login", "", map[string]any{"role": "release", "jwt": jwt})
	}
	served := make(chan string, 1)
	ci.Handle("/job", func(w http.ResponseWriter, _ *http.Request) {
		jwt := mint(time.Now().Add(-age))
		served <- jwt
		_, _ = fmt.Fprintf(w, `{"value": %q}`, jwt)
	})

	job := admin.with(
		"SIGNET_TOKEN=", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=mock", "ACTIONS_ID_TOKEN_REQUEST_URL="+ci.URL+"/job?v=1",
	)
	job.write("job.sh", "mkdir deb\n"+approvalGuideBlock(t, "signet pgp sign"))
	release := job.start(waiting, "bash -euo pipefail job.sh")
	time.Sleep(2*time.Minute - age)
	jwt := <-served
	poll.Eventually(t, "the JWT expires", func() bool { return logIn(jwt).Status != http.StatusOK })
	approve(release, approvalGuideBlock(t, "approval read")+approvalGuideBlock(t, "approval approve"))

	const approveAny = `signet approval approve release "$ID"`
	job.write("release.sh", "#!/bin/sh\nsignet sign release Release\n")
	job.run("chmod +x release.sh")
	job = job.with("SIGNET_TOKEN=" + logIn(mint(time.Now())).Text("auth", "client_token"))
	approve(job.start(waiting, approvalGuideBlock(t, "signet agent")), approveAny)

	cy := admin.asGuideApprover(n, provider, "cy")
	approve(cy.start(waiting, approvalGuideBlock(t, "rule request")), approveAny)
	admin.write("release.hcl", replaceInGuide(t, setup, "required ", "ttl = \"4h\"\nrequired "))
	admin.run("signet apply -f release.hcl --yes")
	admin.run("signet pgp export release --binary --out release.gpg; gpgv --keyring ./release.gpg deb/InRelease")

	outsider := admin.with(
		"SIGNET_TOKEN=",
		"LOGIN_FINGERPRINT="+admin.run("signet approval rule read release --field login_fingerprint"),
		"REQUESTER_FINGERPRINT="+admin.run("signet approval rule read release --field requester_fingerprint"),
	)
	check := approvalGuideBlock(t, "check-receipt")
	t.Log(outsider.run(check))
	outsider.fails("has it from 1", replaceInGuide(t, check, "bob@", "dee@"))
	outsider.fails("InRelease", "sed -i.old s/^Date/Data/ deb/InRelease\n"+check)
}
