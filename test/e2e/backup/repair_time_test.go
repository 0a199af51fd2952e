//go:build slow

package backup_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/poll"
)

const year = 365 * 24 * time.Hour

func restartWithClock(n *apitest.Node, ahead time.Duration) {
	n.Stop()
	n.SetClock(ahead)
	n.Start()
	n.Unseal()
}

// damageTime runs the node once with a clock that is a year fast. It returns a JWT that was issued meanwhile.
func damageTime(n *apitest.Node) (misdated string) {
	restartWithClock(n, year)
	n.Must("auth/token/create", nil)
	misdated = fixture.IssueJWT(n, "early")
	restartWithClock(n, 0)
	return misdated
}

func createIssuer(n *apitest.Node) {
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{"audience": []string{"api://orders"}, "ttl": "1h"})
}

func issuerPEM(t *testing.T, n *apitest.Node) string {
	t.Helper()
	var set jose.JSONWebKeySet
	apitest.NoError(t, json.Unmarshal(n.Get("/issuers/acme/jwks.json", "").Body, &set))
	der, err := x509.MarshalPKIXPublicKey(set.Keys[0].Key)
	apitest.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}

// signet runs a command as the node's root, and returns everything that it printed.
func signet(t *testing.T, n *apitest.Node, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), apitest.Binary(t), args...)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir(), "SIGNET_ADDR="+n.URL(), "SIGNET_TOKEN="+n.Root())
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("signet %s: %v: %s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func TestCredentialsExpireWhileTimeIsAhead(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Clocked(), fixture.AllowLoopback())
	createIssuer(n)
	provider := fixture.EnableJWTLogin(t, n, "jwt", "ci")
	expired := fixture.NewToken(t, n, n.Root(), object{"ttl": "1h"}).Text("auth", "client_token")
	damageTime(n)

	health := apitest.WantStatus(t, n.Get("sys/health", ""), 200)
	if ahead := time.Duration(apitest.Number(t, health, "time_ahead")) * time.Second; (year - ahead).Abs() > time.Hour {
		t.Errorf("health reports %s, want a year", ahead)
	}
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", expired), 403)

	login := n.Post("auth/ci/login", "", object{"role": "job", "jwt": provider.Token(nil)})
	apitest.WantStatus(t, login, 200)
	stale := provider.Token(mockissuer.Claims{"exp": time.Now().Add(-time.Hour).Unix()})
	if r := n.Post("auth/ci/login", "", object{"role": "job", "jwt": stale}); r.Status == 200 {
		t.Error("an expired JWT logs in")
	}

	service := fixture.NewToken(t, n, n.Root(), object{"ttl": "1h"}).Text("auth", "client_token")
	batchBody := object{"ttl": "1h", "type": "batch", "policies": []string{"default"}}
	batch := fixture.NewToken(t, n, n.Root(), batchBody).Text("auth", "client_token")
	machine := fixture.NewMachine(t, n, "job", object{"secret_id_ttl": "1h"})
	wrapping := fixture.WrappingToken(t, n)
	jwt := fixture.IssueJWT(n, "ann")
	checks := map[string]func() bool{
		"token":       func() bool { return n.Get("auth/token/lookup-self", service).Status == 200 },
		"batch token": func() bool { return n.Get("auth/token/lookup-self", batch).Status == 200 },
		"secret ID":   func() bool { return machine.Login(n).Status == 200 },
		"JWT":         func() bool { return fixture.InactiveReason(t, n, jwt) == "" },
		"wrapping token": func() bool {
			return n.Post("sys/wrapping/lookup", n.Root(), object{"token": wrapping}).Status == 200
		},
	}

	for _, step := range []struct {
		later time.Duration
		works bool
	}{{30 * time.Minute, true}, {70 * time.Minute, false}, {0, false}} {
		restartWithClock(n, step.later)
		n.Must("auth/token/create", nil)
		for name, works := range checks {
			if got := works(); got != step.works {
				t.Errorf("with the clock %s later, the %s works: %v, want %v", step.later, name, got, step.works)
			}
		}
	}
}

func TestJWTsAreDatedAndRevokedWhileTimeIsAhead(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Clocked(), fixture.AllowLoopback())
	createIssuer(n)
	n.Must("sys/auth/own", object{"type": "jwt"})
	n.Must("auth/own/config", object{"jwt_validation_pubkeys": issuerPEM(t, n), "bound_issuer": "https://acme.example"})
	n.Must("auth/own/role/job", object{
		"role_type": "jwt", "user_claim": "sub", "bound_audiences": "api://orders", "bound_subject": "ann",
	})
	revokedEarlier := fixture.IssueJWT(n, "ann")
	n.Must("jwt/revoke/acme", object{"token": revokedEarlier})
	damageTime(n)

	// The leap has dropped this token's revocation, and its dates are right by the clock.
	byToken, bySubject := fixture.IssueJWT(n, "ann"), fixture.IssueJWT(n, "bob")
	fixture.WantInactiveReason(t, n, "acme", revokedEarlier, "expired")
	if r := n.Post("auth/own/login", "", object{"role": "job", "jwt": revokedEarlier}); r.Status == 200 {
		t.Error("a JWT that was revoked before the leap logs in")
	}

	fixture.WantDatedNow(t, byToken)
	fixture.WantInactiveReason(t, n, "acme", byToken, "")
	apitest.WantStatus(t, n.Post("auth/own/login", "", object{"role": "job", "jwt": byToken}), 200)

	n.Must("jwt/revoke/acme", object{"token": byToken})
	n.Must("jwt/revoke/acme", object{"sub": "bob"})
	fixture.WantInactiveReason(t, n, "acme", byToken, "revoked")
	fixture.WantInactiveReason(t, n, "acme", bySubject, "revoked")
	fixture.WantInactiveReason(t, n, "acme", fixture.IssueJWT(n, "bob"), "")

	once := object{"token": fixture.IssueJWT(n, "cat"), "single_use": true}
	for _, want := range []string{"", "replayed"} {
		if got := n.Must("jwt/verify/acme", once).Text("data", "reason"); got != want {
			t.Errorf("a single-use JWT has the reason %q, want %q", got, want)
		}
	}

	n.Must("jwt/issuers/acme/profiles/user", object{"audience": []string{"api://fixture"}, "ttl": "1h"})
	login := apitest.WantStatus(t, fixture.SampleGrant(n, "acme", "user", "shop"), 200)
	form := fixture.SampleRefresh("shop", login.Text("data", "refresh_token"))
	refreshed := apitest.WantStatus(t, fixture.PostForm(n, "/issuers/acme/token", "", form), 200)
	fixture.WantDatedNow(t, refreshed.Text("access_token"))
	if left := apitest.Number(t, refreshed, "expires_in"); left != 3600 {
		t.Errorf("expires_in is %d, want 3600", left)
	}
}

// This test follows the steps of docs/recover/repair-time.md.
func TestRepairTime(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Clocked())
	old := c.Leader()
	createIssuer(old)
	old.Must("transit/keys/orders", object{"type": "aes256-gcm96"})
	plaintext := fixture.Base64("hi")
	ciphertext := old.Must("transit/encrypt/orders", object{"plaintext": plaintext}).Text("data", "ciphertext")
	revokedEarlier := fixture.IssueJWT(old, "ann")
	old.Must("jwt/revoke/acme", object{"token": revokedEarlier})
	misdated := damageTime(old)
	revokedLater := fixture.IssueJWT(old, "bob")
	old.Must("jwt/revoke/acme", object{"sub": "bob"})
	old.Must("jwt/revoke/acme", object{"sub": "early"})

	status := signet(t, old, "status")
	if !strings.Contains(status, "ahead of this node's clock") {
		t.Fatalf("status doesn't name the cause:\n%s", status)
	}

	dir := t.TempDir()
	backup, tombstones := filepath.Join(dir, "signet.snapshot"), filepath.Join(dir, "newest.tombstones")
	signet(t, old, "operator", "snapshot", "save", backup)
	signet(t, old, "operator", "snapshot", "tombstones", tombstones)
	old.Stop()

	n := c.Add("repaired", apitest.Clocked())
	c.Nodes = c.Nodes[:1]
	preview := []string{"operator", "snapshot", "restore", backup, "--config", n.ConfigFile(), "--dry-run"}
	if _, _, notes := n.Command("", preview...); !strings.Contains(notes, "add --reset-time") {
		t.Errorf("a restore without the flag doesn't warn: %s", notes)
	}
	n.RestoreFrom(old, backup, "--tombstones", tombstones, "--reset-time")
	signet(t, n, "operator", "snapshot", "enable", "--all")
	signet(t, n, "key", "rotate", "orders")
	signet(t, n, "issuer", "rotate", "acme")

	if status := signet(t, n, "status"); strings.Contains(status, "ahead") {
		t.Errorf("status still warns:\n%s", status)
	}
	decrypted := n.Must("transit/decrypt/orders", object{"ciphertext": ciphertext})
	if got := decrypted.Text("data", "plaintext"); got != plaintext {
		t.Errorf("the ciphertext decrypts to %q", got)
	}
	fixture.WantInactiveReason(t, n, "acme", revokedEarlier, "revoked")
	fixture.WantInactiveReason(t, n, "acme", revokedLater, "revoked")
	fresh := fixture.IssueJWT(n, "bob")
	fixture.WantDatedNow(t, fresh)
	fixture.WantInactiveReason(t, n, "acme", fresh, "")

	restartWithClock(n, year+10*time.Minute)
	poll.Eventually(t, "the node to be ready", func() bool { return n.Get("sys/health", "").Status == 200 })
	fixture.WantInactiveReason(t, n, "acme", misdated, "revoked")
}

func TestResetTimeNeedsATimeThatIsAhead(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, n))

	for want, flags := range map[string][]string{
		"there is no time to reset":      {"--config", n.ConfigFile(), "--dry-run"},
		"--reset-time requires --config": nil,
	} {
		args := append([]string{"operator", "snapshot", "restore", backup, "--reset-time"}, flags...)
		code, _, notes := n.Command("", args...)
		if code == 0 {
			t.Errorf("%v succeeds", flags)
		}
		if !strings.Contains(notes, want) {
			t.Errorf("%v: the error lacks %q: %s", flags, want, notes)
		}
	}
}
