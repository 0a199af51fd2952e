//go:build slow && linux

package signingtools_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

const bootImages = "/usr/lib/systemd/boot/efi/systemd-boot*.efi"

// hsmGuide is a cluster on which a test follows docs/keys/hsm-keys.md.
type hsmGuide struct {
	*testing.T
	cluster *apitest.Cluster

	admin     *host // sets up policies and logins
	keeper    *host // has only the guide's policy
	service   *host // can only issue tokens
	job       *host
	approvers []*host

	verifier *oidc.IDTokenVerifier
	tokens   []string // every token so far
}

// This test isn't parallel, because SoftHSM gets its settings from the environment.
func TestHSMGuide(t *testing.T) {
	apitest.Needs(t, "openssl", "osslsigncode", "/usr/lib/*/engines-3/pkcs11.so", bootImages)
	module := apitest.Module(t)
	g := startHSMGuide(t)

	deviceKID := g.moveIssuer()
	t.Log(g.keeper.run(g.block("signet key import")))
	g.requireApproval()

	signAfter := func(fault func()) {
		sign := replaceInGuide(t, g.block("osslsigncode sign"), apitest.InstalledModule, module)
		release := g.job.start(waiting, sign)
		fault()

		if kid := g.issueAndVerify(); kid != deviceKID {
			t.Errorf("the token has the kid %s, want the device key's, %s", kid, deviceKID)
		}
		g.approve(release)
		g.job.run(g.block("osslsigncode verify") + "rm app-signed.exe")
	}

	leader := g.cluster.Leader()
	signAfter(func() {
		leader.Kill()
		g.cluster.Settle()
	})
	g.keeper.fails("unknown", g.block("device status"))
	leader.Start()
	g.cluster.Unseal(leader)
	g.awaitDevice()

	// The clients try the nodes in order, so they must reach the last one unless a child restarts first.
	signAfter(func() {
		g.killChild(g.cluster.Nodes[0])
		g.killChild(g.cluster.Nodes[1])
	})
	g.awaitDevice()

	g.job.fails("--ask", "signet sign release app.exe")
	g.checkRecords()
	g.checkApply()
	g.checkSalts(module)
	g.rotateWithApproval()
	g.createAndCompromiseIssuer()
}

func (g *hsmGuide) block(words string) string { return guideBlock(g.T, "keys/hsm-keys.md", words) }

// startHSMGuide follows steps 1 to 3.
func startHSMGuide(t *testing.T) *hsmGuide {
	g := &hsmGuide{T: t}
	dir := t.TempDir()
	program := softhsm.Build(t).Server()
	apitest.NoError(t, os.Chmod(filepath.Dir(program), 0o700), os.Chmod(program, 0o700)) // whatever the umask is

	pinFile := filepath.Join(dir, "pin")
	settings := filepath.Join(dir, "softhsm2.conf")
	apitest.NoError(t, os.WriteFile(pinFile, []byte(softhsm.PIN+"\n"), 0o600))
	apitest.NoError(t, os.WriteFile(settings, []byte("directories.tokendir = "+t.TempDir()+"\n"), 0o600))
	t.Setenv("SOFTHSM2_CONF", settings)
	g.runOnToken(replaceInGuide(t, g.block("--init-token"), "--free", "--free --so-pin officer --pin "+softhsm.PIN))

	device := replaceInGuide(t, g.block(`device "hsm"`), "/usr/bin/signet-seal-pkcs11", program)
	device = replaceInGuide(t, device, "/etc/signet/pin", pinFile)
	g.cluster = apitest.NewCluster(t, 3, apitest.Settings(device, "outbound { allow_loopback = true }"))
	for _, n := range g.cluster.Nodes {
		n.TrackSecret("the PIN", softhsm.PIN)
	}

	g.admin = newHost(t, g.cluster.Nodes...).asAdministrator(g.cluster.Nodes...)
	g.admin = g.admin.with("OIDC_CLIENT_SECRET=" + mockissuer.ClientSecret)
	g.admin.run(g.block("policy write"))
	g.keeper = g.admin.with("SIGNET_TOKEN=" + g.cluster.Leader().NewToken("hsm-keys"))
	g.awaitDevice()
	t.Log(g.keeper.run(g.block("device status")))
	g.wantText(g.keeper.run(g.block("device keys")), "signet-release-1  rsa-3072    -      -")
	return g
}

// runOnToken runs commands of pkcs11-tool that would ask for the PIN.
func (g *hsmGuide) runOnToken(script string) {
	operator := &host{T: g.T, dir: g.TempDir(), env: os.Environ()}
	operator.run(replaceInGuide(g.T, script, "--login", "--login --pin "+softhsm.PIN))
}

func (g *hsmGuide) withPolicy(name, policy string) *host {
	leader := g.cluster.Leader()
	leader.Policy(name, policy)
	return g.admin.with("SIGNET_TOKEN=" + leader.NewToken(name))
}

func (g *hsmGuide) awaitDevice() {
	g.cluster.Settle()
	g.cluster.Eventually("the device is ready on every node", func() bool {
		return g.keeper.command(g.block("device status")).Run() == nil
	})
}

// moveIssuer follows step 4 while a verifier checks tokens, and returns the kid of the device key.
func (g *hsmGuide) moveIssuer() string {
	url := g.cluster.Followers()[0].URL() + "/issuers/acme"
	g.admin.run("signet issuer create acme --issuer " + url + " --jwks-max-age 1s --rotation-period 30d")
	g.admin.run("signet profile write acme access --audience shop --ttl 1h")
	g.service = g.withPolicy("issue", `path "jwt/sign/acme/access" { capabilities = ["update"] }`)

	provider, err := oidc.NewProvider(g.Context(), url)
	apitest.NoError(g.T, err)
	g.verifier = provider.Verifier(&oidc.Config{ClientID: "shop"})
	softwareKID := g.issueAndVerify()
	if !g.mayCombineCalls() {
		g.Error("the SDK may not combine calls for a software key")
	}

	dryRun := g.keeper.run(g.block("signet-acme-1 --dry-run"))
	g.Log(dryRun)
	g.Log(g.keeper.run(g.block("issuer read")))

	var kid string
	g.cluster.Eventually("the next version signs", func() bool {
		kid = g.issueAndVerify()
		return kid != softwareKID
	})
	g.wantText(dryRun, kid)
	if g.mayCombineCalls() {
		g.Error("the SDK may combine calls for a device key")
	}
	return kid
}

// mayCombineCalls asks the leader whether calls to the issuer can share a batch.
func (g *hsmGuide) mayCombineCalls() bool {
	leader := g.cluster.Leader()
	body := strings.NewReader(`{"sub": "ana", "aud": "shop"}`)
	request, err := http.NewRequestWithContext(g.Context(), "POST", leader.URL()+"/v1/jwt/sign/acme/access", body)
	apitest.NoError(g.T, err)
	request.Header.Set("X-Vault-Token", leader.Root())
	request.Header.Set(wire.HeaderCoalesce, wire.CoalesceAsk)

	response, err := leader.Transport().RoundTrip(request)
	apitest.NoError(g.T, err)
	apitest.NoError(g.T, response.Body.Close())
	return response.Header.Get(wire.HeaderCoalesce) == wire.CoalesceAllowed
}

// issueAndVerify issues a token, verifies it and all earlier ones, and returns its kid.
func (g *hsmGuide) issueAndVerify() string {
	issued := g.service.run("signet jwt sign acme access --sub ana --aud shop")
	g.tokens = append(g.tokens, issued)
	for i, token := range g.tokens {
		if _, err := g.verifier.Verify(g.Context(), token); err != nil {
			g.Fatalf("token %d of %d: %v", i+1, len(g.tokens), err)
		}
	}

	parsed, err := jose.Parse(issued)
	apitest.NoError(g.T, err)
	return parsed.Header.KID
}

// requireApproval applies the file of step 6, and logs in the job and the approvers.
func (g *hsmGuide) requireApproval() {
	ci := mockissuer.Start(g.T)
	provider := mockissuer.Start(g.T)
	trusting := func(issuer *mockissuer.Issuer) string {
		return fmt.Sprintf("%q\noidc_discovery_ca_pem = %q", issuer.URL, issuer.CA)
	}

	_, setup, _ := strings.Cut(approvalGuideBlock(g.T, "approval_rule"), "\n")
	setup = replaceInGuide(g.T, setup, `"https://token.actions.githubusercontent.com"`, trusting(ci))
	setup = replaceInGuide(g.T, setup, `"https://id.example"`, trusting(provider))
	setup = replaceInGuide(g.T, setup, `"10m"`, `"1h"`)
	g.admin.write("release.hcl", g.block(`key "release"`)+setup)
	g.admin.run(replaceInGuide(g.T, g.block("signet apply"), "signet apply", "signet apply --yes"))

	leader := g.cluster.Leader()
	for _, name := range []string{"ana", "bob"} {
		g.approvers = append(g.approvers, g.admin.asGuideApprover(leader, provider, name))
	}

	// To ask for approval, the keeper needs a personal login.
	g.admin.run("signet auth oidc role write keeper --user-claim email --bound-claim groups=release-approvers " +
		"--policy hsm-keys --allowed-redirect-uri " + callbackURL)
	g.keeper = g.admin.asGuidePerson(leader, provider, "keeper", "dee")

	jwt := ci.Token(mockissuer.Claims{
		"aud":           "https://signet.example",
		"repository":    "acme/shop",
		"repository_id": "123456789",
		"ref":           "refs/heads/main",
		"run_id":        "4711",
	})
	login := leader.Post("auth/ci/login", "", map[string]any{"role": "release", "jwt": jwt})
	apitest.WantStatus(g.T, login, http.StatusOK)
	g.job = g.admin.with("SIGNET_TOKEN=" + login.Text("auth", "client_token"))
	g.job.run("images=(" + bootImages + `); cp "${images[0]}" app.exe`)
}

// approve approves the request of a waiting command, which must then succeed.
func (g *hsmGuide) approve(p *process) {
	for _, approver := range g.approvers {
		approver.run("signet approval approve release " + p.requestID())
	}
	apitest.NoError(g.T, p.Wait())
}

// killChild kills the process through which a node reaches the device.
func (g *hsmGuide) killChild(n *apitest.Node) {
	files, err := filepath.Glob("/proc/[0-9]*/status")
	apitest.NoError(g.T, err)

	for _, file := range files {
		status, _ := os.ReadFile(file) // the process may have ended
		if strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", n.Pid())) {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			apitest.NoError(g.T, err)
			apitest.NoError(g.T, syscall.Kill(pid, syscall.SIGKILL))
			return
		}
	}
	g.Fatalf("node %s has no child process", n.ID())
}

func (g *hsmGuide) checkRecords() {
	auditor := g.withPolicy("auditor", `path "sys/audit/*" { capabilities = ["read", "sudo"] }`)
	g.Log(auditor.run(g.block("audit report")))
	g.wantText(auditor.run("signet audit report --keys -o csv"), ",hsm,signet-acme-1", ",hsm,signet-release-1")
	g.wantText(auditor.run("signet audit search --operation jwt/sign"), "device.key=signet-acme-1")

	g.admin.run("signet audit trust > trust.txt")
	receipt := g.job.run(`ID=$(signet approval list release --mine --field requests.0.id)
signet approval receipts release "$ID" --out receipts.txt
signet audit check-receipt receipts.txt --trust trust.txt --require-approver ana@example.com`)
	g.wantText(receipt, "hsm, key signet-release-1", "doesn't prove")

	g.wantText(g.keeper.run("signet key read release"), "DEVICE KEY", "signet-release-1")
	g.wantText(g.admin.run("signet key list --detail"), "DEVICE", "hsm")
	g.wantText(g.admin.run("signet issuer list --detail"), "DEVICE", "hsm")
}

func (g *hsmGuide) checkApply() {
	g.admin.run("signet export > all.hcl; signet apply -f all.hcl --dry-run")
	g.admin.fails("adopt it first", `sed 's/^key "release"/key "copy"/' all.hcl | signet apply -f - --yes`)
	g.admin.fails("adopt it first", `sed 's/^issuer "acme"/issuer "copy"/' all.hcl | signet apply -f - --yes`)
	g.admin.fails("software keys", `sed 's/"hsm"/""/' all.hcl | signet apply -f - --yes`)
	g.wantText(g.admin.run(`sed '/"hsm"/d' all.hcl | signet apply -f - --dry-run 2>&1`), "add device")
}

// checkSalts signs with RSA-PSS through the agent, with a salt as long as the hash and with a longer one.
func (g *hsmGuide) checkSalts(module string) {
	g.job.write("pss.sh", `openssl dgst -sha256 -binary app.exe > digest
for salt in 32 64; do
	pkcs11-tool --module "$1" --sign -m RSA-PKCS-PSS --hash-algorithm SHA256 --salt-len "$salt" -i digest -o signature
	openssl pkeyutl -verify -certin -inkey release.pem -in digest -sigfile signature \
		-pkeyopt digest:sha256 -pkeyopt rsa_padding_mode:pss -pkeyopt "rsa_pss_saltlen:$salt"
done`)
	g.approve(g.job.start(waiting, "signet agent --key release --ask PSS --signatures 1 -- bash -e pss.sh "+module))
}

// rotateWithApproval follows the reference's commands.
func (g *hsmGuide) rotateWithApproval() {
	g.runOnToken("pkcs11-tool --module /usr/lib/softhsm/libsofthsm2.so --token-label signet --login " +
		"--keypairgen --usage-sign --key-type rsa:3072 --label signet-release-2 --id 03")

	g.keeper.fails("--next-kid", "signet key import-version release --device hsm --device-key signet-release-2")

	g.keeper.write("rotate.sh", guideBlock(g.T, "keys/hsm-reference.md", "--next-kid"))
	g.approve(g.keeper.start(waiting, "bash -euo pipefail rotate.sh"))
	g.wantText(g.keeper.run("signet key read release"), "signet-release-2")
}

func (g *hsmGuide) createAndCompromiseIssuer() {
	g.runOnToken("pkcs11-tool --module /usr/lib/softhsm/libsofthsm2.so --token-label signet --login " +
		"--keypairgen --usage-sign --key-type EC:prime256v1 --label signet-new-1 --id 04")

	const create = "signet issuer create new --issuer https://new.example --device hsm --device-key "
	g.admin.fails("already adopted", create+"signet-acme-1")
	g.admin.run(create + "signet-new-1 --dry-run")
	g.admin.fails("issuer list", "signet issuer read new")
	g.wantText(g.admin.run(create+"signet-new-1"), "device key signet-new-1")
	g.wantText(g.admin.run("signet issuer compromise new 1 --yes"), "until you adopt")
}

func (g *hsmGuide) wantText(output string, texts ...string) {
	g.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			g.Errorf("the output lacks %q:\n%s", text, output)
		}
	}
}
