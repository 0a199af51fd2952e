//go:build slow

package auditlog_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/audit/alarm"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// loginFrom logs in from another loopback address.
func loginFrom(t *testing.T, n *apitest.Node, m fixture.Machine, address string) {
	t.Helper()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}
	client := &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	poll.Eventually(t, "a login from "+address, func() bool {
		r, err := client.Post(n.URL()+"/v1/auth/approle/login", "application/json", bytes.NewReader(fixture.JSON(t, m.Body())))
		apitest.NoError(t, err)
		apitest.NoError(t, r.Body.Close())
		return r.StatusCode == http.StatusOK
	})
}

func TestAlarmsOfACluster(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs all of 127.0.0.0/8")
	}
	t.Parallel()
	c := apitest.NewCluster(t, 2)
	a, b := c.Nodes[0], c.Nodes[1]
	a.Must("identity/applications/shop", nil)
	m := fixture.NewMachine(t, a, "shop", object{"application": "shop"})
	loginFrom(t, a, m, "127.0.1.1")
	loginFrom(t, a, m, "127.0.2.1")
	fail := func(n *apitest.Node, times int) {
		for range times {
			apitest.WantError(t, n.DoRetrying(http.MethodGet, "auth/token/lookup-self", "mistyped", nil), 403, "invalid_token")
		}
	}
	fail(a, 60) // the threshold is 100
	fail(b, 60)
	fixture.AwaitAlarm(t, "raised auth_failures", a, b)

	// A new node, which has no learning time left, knows the networks and the alarm from its peers.
	late := c.Add("n3")
	late.Configure(`alarms { learn_for = "1s" }`)
	c.Join(late, false)
	c.Eventually("n3 has both reports", func() bool {
		time.Sleep(200 * time.Millisecond)
		text := fixture.Scrape(t, late, "")
		return fixture.SumOf(t, text, "signet_alarm_known_networks") == 2 && fixture.SumOf(t, text, "signet_alarm_silent_peers") == 0
	})
	fail(late, 100)
	loginFrom(t, late, m, "127.0.2.9")
	loginFrom(t, late, m, "127.0.3.1")
	fixture.AwaitAlarm(t, "raised new_network shop 127.0.3.0/24", late)
	if got := append(fixture.AlarmRecords(t, "raised new_network", c.Nodes...), fixture.AlarmRecords(t, "raised auth_failures", late)...); len(got) != 1 {
		t.Errorf("want one alarm, got %q", got)
	}
}

// alarmTokenRequest calls the token endpoint of the issuer acme as a public client, from a loopback
// address. It retries as a client would, and returns the response's fields.
func alarmTokenRequest(t *testing.T, n *apitest.Node, address string, form url.Values) (out object) {
	t.Helper()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}
	client := &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	poll.Eventually(t, "a response of the token endpoint", func() bool {
		r, err := client.PostForm(n.URL()+"/issuers/acme/token", form)
		apitest.NoError(t, err)
		out = object{}
		apitest.NoError(t, json.NewDecoder(r.Body).Decode(&out), r.Body.Close())
		return out["error"] != "temporarily_unavailable"
	})
	return out
}

func TestAlarmsOfRefreshTokens(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs all of 127.0.0.0/8")
	}
	t.Parallel()
	n := apitest.New(t)
	n.Must("jwt/issuers/acme", object{"issuer": "https://signet.example/issuers/acme"})
	n.Must("jwt/issuers/acme/profiles/access", object{"audience": []string{"api://orders"}})
	const redirect = "https://shop.example/cb"
	for _, name := range []string{"shop", "tabs"} {
		n.Must("identity/applications/"+name, nil)
		n.Must("jwt/issuers/acme/clients/"+name, object{
			"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"}, "redirect_uris": []string{redirect},
			"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
		})
	}
	metric := func(name string) float64 { return fixture.SumOf(t, fixture.Scrape(t, n, ""), name) }
	events := func(alarm string) float64 { return metric(fmt.Sprintf("signet_alarm_events_total{alarm=%q}", alarm)) }
	login := func(client, user string) string {
		return n.Must("jwt/grant/acme/access", object{"client_id": client, "sub": user}).Text("data", "refresh_token")
	}
	refresh := func(client, token, address string) (next string) {
		next, _ = alarmTokenRequest(t, n, address, url.Values{"client_id": {client}, "grant_type": {"refresh_token"}, "refresh_token": {token}})["refresh_token"].(string)
		return next
	}

	// A client's name alone raises nothing, and a code is not a token.
	refresh("shop", "sgr.mistyped", "127.0.1.1")
	n.Must("jwt/grant/acme/access", object{"client_id": "shop", "sub": "ann", "redirect_uri": redirect, "code_challenge": strings.Repeat("A", 43)})
	for _, name := range alarm.Names() {
		if text := fixture.Scrape(t, n, ""); strings.Contains(text, fmt.Sprintf("signet_alarm_events_total{alarm=%q}", name)) && events(name) != 0 {
			t.Errorf("%s has events", name)
		}
	}

	first := login("shop", "bob")
	if got := events("token_spike"); got != 1 {
		t.Errorf("%v tokens after a login", got)
	}
	refresh("shop", refresh("shop", first, "127.0.2.1"), "127.0.3.1")
	if got := events("token_spike"); got < 3 { // a retry may add one
		t.Errorf("%v tokens after two refreshes", got)
	}
	if refresh("shop", first, "127.0.4.1") != "" {
		t.Fatal("an old refresh token was accepted")
	}
	fixture.AwaitAlarm(t, "raised refresh_reuse shop", n)

	// Two tabs send each token. A stall of ten seconds between them ends the login, and they begin again.
	poll.Eventually(t, "eight shared turns", func() bool {
		token := login("tabs", "bob")
		for turn := 1; turn <= 8 && token != ""; turn++ {
			if turn == 8 && events("refresh_shared") != 0 {
				t.Fatal("seven shared turns count")
			}
			refresh("tabs", token, "127.0.5.1")
			token = refresh("tabs", token, "127.0.5.1")
		}
		return token != ""
	})
	fixture.AwaitAlarm(t, "raised refresh_shared tabs", n)
	if got := fixture.AlarmRecords(t, "raised refresh_reuse shop", n); len(got) != 1 || !strings.Contains(got[0], "remote:127.0.4.1") {
		t.Errorf("records: %q", got)
	}
	for name, want := range map[string]float64{
		`signet_alarm_active{alarm="refresh_shared"}`: 1, "signet_alarm_known_networks": 0, "signet_oauth_clients": 2, "signet_oauth_grants": 3,
	} {
		if got := metric(name); got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}

	// The issuer's key has signed nothing through jwt/sign.
	signet := func(stdin string, args ...string) string {
		cmd := exec.Command(apitest.Binary(t), append([]string{"audit"}, args...)...)
		cmd.Env = []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root(), "SIGNET_FORMAT=json"}
		var stderr bytes.Buffer
		cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("audit %s: %v: %s", args, err, &stderr)
		}
		return string(out)
	}
	var report struct {
		Keys []struct{ Operations map[string]int } `json:"keys_by_use"`
	}
	apitest.NoError(t, json.Unmarshal([]byte(signet("", "report")), &report))
	if len(report.Keys) != 1 || report.Keys[0].Operations["jwt/token"] < 18 || report.Keys[0].Operations["jwt/grant"] < 3 {
		t.Errorf("keys by use: %v", report.Keys)
	}
	issued := n.Must("jwt/grant/acme/access", object{"client_id": "shop", "sub": "eve"})
	if found := signet(issued.Text("data", "token"), "search", "--key", "acme", "--operation", "jwt/grant", "--value-file", "-"); !strings.Contains(found, issued.RequestID()) {
		t.Errorf("a search for the access token found %q", found)
	}
}

func TestAlarmsOfExpiringCredentials(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	token := func(field, lifetime string) []byte {
		return []byte(external.Must("auth/token/create-orphan", object{"policies": "seal-unseal", field: lifetime}).Text("auth", "client_token"))
	}
	file := fixture.WriteFile(t, t.TempDir()+"/token", token("explicit_max_ttl", "30m"))
	cert, key := fixture.CertificateFor(t, 15*time.Minute) // of 75 minutes
	n := apitest.New(t, apitest.TLS(cert, key), apitest.SealedBy(external.HCLOf("unseal", fmt.Sprintf("token_file = %q", file))))
	for _, name := range []string{"certificate_expiry", "seal_token_expiry"} {
		fixture.AwaitAlarm(t, "raised "+name, n)
		if got := fixture.SumOf(t, fixture.Scrape(t, n, ""), fmt.Sprintf("signet_alarm_active{alarm=%q}", name)); got != 1 {
			t.Errorf("the gauge of %s is %v", name, got)
		}
	}
	newCert, newKey := fixture.CertificateFor(t, 24*time.Hour)
	apitest.NoError(t, os.Rename(newCert, cert), os.Rename(newKey, key), os.Rename(fixture.WriteFile(t, file+".new", token("period", "2h")), file))
	n.Signal(syscall.SIGHUP)
	fixture.AwaitAlarm(t, "cleared certificate_expiry", n)
	fixture.AwaitAlarm(t, "cleared seal_token_expiry", n)
	n.Stop() // the harness does not trust the new certificate
}

func TestAlarmsOfAFillingDisk(t *testing.T) {
	t.Parallel()
	disk := fixture.Tmpfs(t, "96m")
	n := apitest.New(t, apitest.Uninitialized(), apitest.DataDir(disk+"/data"), apitest.AuditDir(disk+"/audit"))
	fixture.AwaitAlarm(t, "raised disk_low data", n)
	n.Configure(`alarms { min_free = "80MiB" }`)
	n.Restart()
	both := func(change string, want int) {
		poll.Eventually(t, change, func() bool {
			time.Sleep(200 * time.Millisecond)
			return len(fixture.AlarmRecords(t, change+" disk_low audit", n)) == want && len(fixture.AlarmRecords(t, change+" disk_low data", n)) == want
		})
	}
	both("cleared", 1)
	ballast := fixture.WriteFile(t, disk+"/ballast", make([]byte, 20<<20))
	both("raised", 2)
	apitest.NoError(t, os.Remove(ballast))
	both("cleared", 2)
}

// Whoever changes a node's log may also end the node. The others keep the alarm until it is acknowledged.
func TestTheAlarmOfAFindingOutlastsItsNode(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader, victim, other := c.Leader(), c.Followers()[0], c.Followers()[1]
	status := func(addresses string) string {
		t.Helper()
		cmd := exec.Command(apitest.Binary(t), "status")
		cmd.Env = []string{"SIGNET_ADDR=" + addresses, "HOME=" + t.TempDir()}
		out, err := cmd.CombinedOutput()
		apitest.NoError(t, err)
		return string(out)
	}
	finding := fixture.NewFinding(t, victim)
	victim.Kill()
	fixture.AwaitAlarm(t, "raised audit_tampered "+victim.ID(), leader)
	fixture.AwaitAlarm(t, "raised audit_tampered "+victim.ID(), other)
	open := `signet_audit_open_findings{alarm="audit_tampered",node_id="` + victim.ID() + `"}`
	if got := fixture.SumOf(t, fixture.Scrape(t, other, ""), open); got != 1 {
		t.Errorf("%s is %v", open, got)
	}
	const warning = "warning: unacknowledged audit log integrity failures: 1"
	for _, addresses := range []string{other.URL(), other.URL() + "," + leader.URL()} {
		if out := status(addresses); strings.Count(out, warning) != 1 {
			t.Errorf("the status of %s is:\n%s", addresses, out)
		}
	}

	apitest.NoError(t, other.Client(other.Root()).Sys().AcknowledgeAuditFindings(t.Context(), []uint64{finding}, "a test"))
	fixture.AwaitAlarm(t, "cleared audit_tampered "+victim.ID(), leader)
	fixture.AwaitAlarm(t, "cleared audit_tampered "+victim.ID(), other)
	if out := status(other.URL()); strings.Contains(out, "findings") {
		t.Errorf("the status after the acknowledgement is:\n%s", out)
	}
}
