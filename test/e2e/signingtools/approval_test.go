//go:build slow

package signingtools_test

import (
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/oidcprovider"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	callbackURL = "http://localhost:8250/oidc/callback"
	waiting     = "waiting for approval"
)

// with returns a copy of h that has additional environment variables.
func (h *host) with(variables ...string) *host {
	return &host{h.T, h.dir, slices.Concat(h.env, variables)}
}

// signOn returns a copy of h for a person who has logged in through the provider.
func (h *host) signOn(n *apitest.Node, provider *oidcprovider.Provider, account string) *host {
	nonce := rand.Text()
	begun := n.Must("auth/oidc/oidc/auth_url",
		map[string]any{"role": "approver", "redirect_uri": callbackURL, "client_nonce": nonce})
	redirect, err := url.Parse(provider.LogIn(h.T, begun.Text("data", "auth_url"), account))
	apitest.NoError(h.T, err)
	login := n.Get("auth/oidc/oidc/callback?client_nonce="+nonce+"&"+redirect.RawQuery, "")
	apitest.WantStatus(h.T, login, http.StatusOK)
	return h.with("SIGNET_TOKEN=" + login.Text("auth", "client_token"))
}

// requestID returns the ID in the link that a waiting command has printed.
func (p *process) requestID() string {
	return regexp.MustCompile(`approvals\?id=(\w+)`).FindStringSubmatch(p.log.String())[1]
}

const releaseSetup = `signet key create release --type ecdsa-p256
signet key self-sign release
signet key read release --public > release.pub
signet pgp create release --user-id 'Releases <releases@example.com>'
signet pgp export release --binary --out release.gpg
signet policy write requests - <<< 'path "transit/keys/release/approvals*" { capabilities = ["read", "update"] }'
signet policy write sign - <<< 'path "transit/keys/release*" { capabilities = ["read"] }
path "transit/sign/release*" { capabilities = ["update"] }'
signet auth enable jwt
signet auth jwt config write --jwt-validation-pubkey-file ci.pem --bound-issuer "$CI"
signet auth jwt role write job --bound-audience signet --bound-subject acme/shop --claim-mapping run=run \
	--policy requests,sign --token-type batch
signet auth enable oidc
signet auth oidc config write --oidc-discovery-url "$PROVIDER" --oidc-discovery-ca-file provider.pem \
	--oidc-client-id signet --oidc-client-secret-file - <<< ` + oidcprovider.ClientSecret + `
signet auth oidc role write approver --user-claim email --oidc-scope email,groups --bound-claim groups=staff \
	--policy requests --allowed-redirect-uri ` + callbackURL + `
signet approval rule write release --auth-mount oidc --role approver --required 2 --approver={ana,bob,cy}@example.com
signet audit trust > trust.txt
jar --create --file app.jar release.pub
ln -s signet signet-gpg
mkfifo next
cosign signing-config create --out signing.json # these two files list no transparency log or other service
cosign trusted-root create --out root.json`

// The script pauses before each step, until the test sends it the new leader's address. cosign can't fail over.
const releaseScript = `exec 3<> next
pause() { echo "before $1"; read -r leader <&3; }
pause jarsigner
jarsigner -keystore NONE -storetype PKCS11 -storepass unused -addprovider SunPKCS11 -providerArg signet.cfg app.jar release
pause cosign
VAULT_ADDR=$leader VAULT_TOKEN=$(signet login --method jwt --no-store --field client_token) cosign sign-blob \
	--key hashivault://release --signing-config signing.json --trusted-root root.json --bundle app.json app.jar
pause signet-gpg
signet-gpg -u release --detach-sign -o app.sig app.jar
pause exit`

func TestApprovedReleaseSurvivesLeaderKills(t *testing.T) {
	module := apitest.Module(t)
	apitest.Needs(t, "jar", "jarsigner", "cosign", "gpgv")
	t.Parallel()
	provider, ci := oidcprovider.Start(t, callbackURL), mockissuer.Start(t)
	c := apitest.NewCluster(t, 3, apitest.Settings("outbound { allow_loopback = true }")) // for the provider
	h := newHost(t, c.Nodes...)
	h.write("ci.pem", ci.PublicKey())
	h.write("provider.pem", provider.CA)
	h.write("signet.cfg", "name = Signet\nlibrary = "+module)
	h.write("release.sh", releaseScript)
	h.with("CI="+ci.URL, "PROVIDER="+provider.URL).run(releaseSetup)
	job := func(run string) *host {
		jwt := ci.Token(mockissuer.Claims{"sub": "acme/shop", "run": run})
		return h.with("SIGNET_TOKEN=", "SIGNET_ROLE=job", "SIGNET_JWT="+jwt)
	}
	afterKill := func(step func(leader *apitest.Node)) {
		old := c.Leader()
		old.Kill()
		c.Settle()
		step(c.Leader())
		old.Start()
		c.Unseal(old)
		c.Settle()
	}

	var release *process
	afterKill(func(*apitest.Node) {
		release = job("7").start(waiting, "signet agent --key release --ask 'Release 1.2' --signatures 4 -- bash -e release.sh")
	})
	for _, account := range []string{oidcprovider.Ana, oidcprovider.Bob} {
		afterKill(func(leader *apitest.Node) {
			job("7").fails("--ask", "signet sign release app.jar")
			h.signOn(leader, provider, account).run("signet approval approve release " + release.requestID())
		})
	}
	h.await(release, "before jarsigner")
	job("8").fails("--ask", "signet sign release app.jar")
	for _, next := range []string{"cosign", "signet-gpg", "exit"} {
		afterKill(func(leader *apitest.Node) {
			h.write("next", leader.URL()+"\n")
			h.await(release, "before "+next)
		})
	}
	afterKill(func(*apitest.Node) {
		h.write("next", "\n")
		apitest.NoError(t, release.Wait())
		job("7").fails("--ask", "signet sign release release.pub") // the agent has canceled the fourth signature
	})
	afterKill(func(*apitest.Node) {}) // a receipt comes from the node that signed, so all nodes must be back
	h.run("signet audit prove --key release --signature-file app.json > receipt.txt")

	for _, n := range c.Nodes {
		n.Kill()
	}
	h.run(`jarsigner -verify app.jar | grep 'jar verified'
cosign verify-blob --key release.pub --trusted-root root.json --insecure-ignore-tlog --bundle app.json app.jar
gpgv --keyring ./release.gpg app.sig app.jar
signet audit check-receipt receipt.txt --trust trust.txt --file app.jar | tee checked
grep -E '^requester +acme/shop ' checked
grep -E '^claim +run=7$' checked
grep -E '^approvers +ana@example.com, bob@example.com ' checked`)
}

// startWaiting adds the key k with a rule that ann can satisfy alone, and starts a command that waits for her.
func (h *host) startWaiting(n *apitest.Node, reason string) (sign *process, ann *host) {
	people := fixture.NewPeople(h.T, n, "people")
	n.Must("transit/keys/k", map[string]any{"type": "ed25519"})
	n.Must("transit/keys/k/approval-rule", people.Rule(map[string]any{"required": 1}))
	job := h.with("SIGNET_TOKEN="+people.Login("job"), "REASON="+reason)
	return job.start(waiting, `signet sign k - --ask "$REASON" <<< hello`), h.with("SIGNET_TOKEN=" + people.Login("ann"))
}

func TestWaitOutlastsASealedNode(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	h := newHost(t, n)
	sign, ann := h.startWaiting(n, "a test")
	n.Must("sys/seal", nil)
	h.await(sign, "retrying")
	n.Unseal()
	ann.run("signet approval approve k " + sign.requestID())
	apitest.NoError(t, sign.Wait())
	h.await(sign, "vault:v1:")
}

func TestExamplePostsRequestsToChat(t *testing.T) {
	apitest.Needs(t, "jq", "curl")
	t.Parallel()
	messages := make(chan string, 100)
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		messages <- string(body)
	}))
	defer chat.Close()
	script, err := filepath.Abs("../../../docs/examples/approvals/notify.sh")
	apitest.NoError(t, err)
	sink := filepath.Join(t.TempDir(), "audit.jsonl")
	n := apitest.New(t, apitest.AuditBlock(`sink "file" { path = "`+sink+`" }`))
	h := newHost(t, n).with("SINK="+sink, "SCRIPT="+script, "WEBHOOK_URL="+chat.URL, "CONSOLE_URL="+n.URL()+"/ui/")
	sign, ann := h.startWaiting(n, `<!channel> "1.2"`)
	ann.fails("max_signatures", "signet approval request k --reason rejected --signatures 99")
	ann.run("signet approval deny k " + sign.requestID())
	poll.Eventually(t, "the sink has the denial", func() bool { return h.command(`grep approvals/deny "$SINK"`).Run() == nil })

	h.run(`"$SCRIPT" < "$SINK"`)
	if len(messages) != 1 {
		t.Fatalf("got %d messages for one request", len(messages))
	}
	message, link := <-messages, regexp.MustCompile(`http\S+`).FindString(sign.log.String())
	reason := regexp.MustCompile(`"plain_text","text":"job [^"]*<!channel> \\"1.2\\""`)
	if !strings.Contains(message, "<"+link+"|") || !reason.MatchString(message) {
		t.Errorf("the message lacks the link %s or the reason in plain text: %s", link, message)
	}
}
