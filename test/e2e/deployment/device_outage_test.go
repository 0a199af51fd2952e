//go:build slow

package deployment_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A guidedDevice is a device that a guide in the manual moves the issuer "acme" to.
type guidedDevice struct {
	guide   string   // the file in docs
	policy  string   // the name of the policy that the guide writes
	name    string   // the name of the device in the guide
	config  string   // the device block
	secrets []string // must not appear in any log or file of the nodes

	// createKey creates an ECDSA P-256 key, and returns its label. Key 1 must have the label that the guide adopts.
	createKey func(number int) (label string)

	stop, start func() // take the device away, and bring it back
}

// outageScenario is a cluster on which a test follows a device's guide, while a verifier checks every token.
type outageScenario struct {
	*testing.T
	device  guidedDevice
	cluster *apitest.Cluster
	home    string

	admin, keeper, service string // tokens with the admin role, the guide's policy, and the right to issue JWTs

	verifier *oidc.IDTokenVerifier
	jwts     []string // every JWT so far
}

// survivesOutageAndRotation moves an issuer to a device, takes the device away and brings it back, and rotates to a key
// that is created afterward. It restarts nothing, and returns the cluster.
func survivesOutageAndRotation(t *testing.T, device guidedDevice) *apitest.Cluster {
	device.createKey(1)
	s := startOutageScenario(t, device)
	s.issueOnEveryNode("")

	s.run(s.keeper, strings.Join(s.blocks("signet issuer rotate acme", "acme-1"), "\n"))
	first := s.awaitNewestVersion()

	device.stop()
	for _, n := range s.cluster.Nodes {
		apitest.WantError(t, s.issue(n), 503, "device_unavailable")
	}
	poll.Eventually(t, "the device is unavailable on every node", func() bool {
		status, _ := s.try(s.keeper, s.blocks("signet device status")[0])
		return len(regexp.MustCompile(`\bunavailable\b`).FindAllString(status, -1)) == len(s.cluster.Nodes)
	})
	s.verifyAll()

	device.start()
	s.awaitDevice()
	if !s.issueOnEveryNode(first) {
		t.Errorf("after the outage, not every node signs with the kid %s", first)
	}

	label := device.createKey(2)
	rotate := fmt.Sprintf("signet issuer rotate acme --device %s --device-key %s", device.name, label)
	poll.Eventually(t, "a dry run finds the key on every node", func() bool { // a busy node may miss the time limit
		dryRun := s.command(s.keeper, rotate+" --dry-run")
		output, err := dryRun.CombinedOutput()
		return err == nil && !bytes.Contains(output, []byte("node"))
	})
	s.run(s.keeper, rotate)
	if second := s.awaitNewestVersion(); second == first {
		t.Errorf("the issuer still signs with the kid %s", first)
	}
	s.awaitDevice()
	return s.cluster
}

func startOutageScenario(t *testing.T, device guidedDevice) *outageScenario {
	s := &outageScenario{T: t, device: device, home: t.TempDir()}
	s.cluster = apitest.NewCluster(t, 3, apitest.Settings(device.config))
	for _, n := range s.cluster.Nodes {
		for _, secret := range device.secrets {
			n.TrackSecret("a secret of the device", secret)
		}
	}

	leader := s.cluster.Leader()
	server := administrator.Server{Address: s.addresses(), Root: leader.Root()}
	s.admin = administrator.LogIn(t, server, t.TempDir()).Token

	url := s.cluster.Followers()[0].URL() + "/issuers/acme"
	s.run(s.admin, "signet issuer create acme --issuer "+url+" --jwks-max-age 1s --rotation-period 30d")
	s.run(s.admin, "signet profile write acme access --audience shop --ttl 1h")
	s.run(s.admin, s.blocks("signet policy write " + device.policy)[0])
	s.keeper = leader.NewToken(device.policy)
	s.service = leader.Allow("issue", "jwt/sign/acme/access", "update")
	s.awaitDevice()

	provider, err := oidc.NewProvider(t.Context(), url)
	must(t, err)
	s.verifier = provider.Verifier(&oidc.Config{ClientID: "shop"})
	return s
}

// blocks returns the guide's blocks of commands that contain all of the texts.
func (s *outageScenario) blocks(texts ...string) (found []string) {
	s.Helper()
	page, err := os.ReadFile("../../../docs/" + s.device.guide)
	must(s.T, err)

	for _, block := range regexp.MustCompile("(?s)```console\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		matches := true
		for _, text := range texts {
			matches = matches && strings.Contains(block[1], text)
		}
		if matches {
			found = append(found, block[1])
		}
	}
	if len(found) == 0 {
		s.Fatalf("%s has no block with %q", s.device.guide, texts)
	}
	return found
}

func (s *outageScenario) addresses() string {
	var addresses []string
	for _, n := range s.cluster.Nodes {
		addresses = append(addresses, n.URL())
	}
	return strings.Join(addresses, ",")
}

func (s *outageScenario) command(token, script string) *exec.Cmd {
	const signet = `signet() { "$BINARY" "$@"; }` + "\n"
	cmd := exec.CommandContext(s.Context(), "bash", "-euo", "pipefail", "-c", signet+script)
	cmd.Dir = s.home
	cmd.Env = []string{
		"BINARY=" + apitest.Binary(s.T),
		"HOME=" + s.home,
		"SIGNET_ADDR=" + s.addresses(),
		"SIGNET_TOKEN=" + token,
	}
	return cmd
}

// try runs a script, and returns its stdout.
func (s *outageScenario) try(token, script string) (string, error) {
	var stderr bytes.Buffer
	cmd := s.command(token, script)
	cmd.Stderr = &stderr

	output, err := cmd.Output()
	if err != nil {
		return string(output), fmt.Errorf("%s\n%w\n%s%s", script, err, output, &stderr)
	}
	return string(output), nil
}

func (s *outageScenario) run(token, script string) string {
	s.Helper()
	output, err := s.try(token, script)
	must(s.T, err)
	return output
}

func (s *outageScenario) awaitDevice() {
	poll.Eventually(s.T, "the device is ready on every node", func() bool {
		_, err := s.try(s.keeper, s.blocks("signet device status")[0])
		return err == nil
	})
}

func (s *outageScenario) issue(n *apitest.Node) apitest.Reply {
	s.cluster.Settle()
	return n.Post("jwt/sign/acme/access", s.service, map[string]any{"sub": "ana", "aud": "shop"})
}

// issueOnEveryNode issues and verifies JWTs, and reports whether they all have the kid.
func (s *outageScenario) issueOnEveryNode(kid string) bool {
	s.Helper()
	allHaveIt := true
	for _, n := range s.cluster.Nodes {
		jwt := apitest.WantStatus(s.T, s.issue(n), 200).Text("data", "token")
		s.jwts = append(s.jwts, jwt)

		parsed, err := jose.Parse(jwt)
		must(s.T, err)
		allHaveIt = allHaveIt && parsed.Header.KID == kid
	}

	s.verifyAll()
	return allHaveIt
}

func (s *outageScenario) verifyAll() {
	s.Helper()
	for i, jwt := range s.jwts {
		if _, err := s.verifier.Verify(s.Context(), jwt); err != nil {
			s.Fatalf("JWT %d of %d: %v", i+1, len(s.jwts), err)
		}
	}
}

// awaitNewestVersion issues JWTs until every node signs with the issuer's newest version, and returns its kid.
func (s *outageScenario) awaitNewestVersion() string {
	s.Helper()
	versions := s.run(s.keeper, "signet issuer read acme")
	deviceKIDs := regexp.MustCompile(`(\S+) \(device `).FindAllStringSubmatch(versions, -1)
	if len(deviceKIDs) == 0 {
		s.Fatalf("the issuer has no version in a device:\n%s", versions)
	}

	kid := deviceKIDs[len(deviceKIDs)-1][1]
	poll.Eventually(s.T, "every node signs with the new version", func() bool { return s.issueOnEveryNode(kid) })
	return kid
}
