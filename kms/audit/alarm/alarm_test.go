package alarm_test

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/alarm"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/transit"
)

const quiet = 6 * time.Minute // longer than the window

type watched struct {
	*kmstest.Node
	seq    uint64            // of the last alarm record that was checked
	fields map[string]string // of that record
}

func watch(t *testing.T) *watched {
	t.Parallel()
	return &watched{Node: kmstest.NewNode(t)}
}

// after lets time pass, and checks the alarm records since its last call.
func (n *watched) after(d time.Duration, want ...string) {
	n.T.Helper()
	n.Alarms.Pass(0)
	n.Alarms.Pass(d)
	var got []string
	n.Succeeds(audit.Read(bytes.NewReader(n.AuditLog()), func(_ []byte, r audit.Parsed) error {
		if change, ok := strings.CutPrefix(r.Operation, "alarm/"); ok && r.Seq > n.seq && r.Fields["alarm"] != "disk_low" {
			got = append(got, strings.TrimSpace(change+" "+r.Fields["alarm"]+" "+r.Fields["subject"]))
			n.seq, n.fields = r.Seq, r.Fields
		}
		return nil
	}))
	if slices.Sort(got); !slices.Equal(got, want) {
		n.T.Fatalf("got %q, want %q", got, want)
	}
}

// refused presents a token that does not authenticate, as package api does.
func (n *watched) refused(times int, token, remote string) {
	for range times {
		c := n.Begin("GET", "auth/token/lookup-self", remote)
		n.Core.Reject(c.Origin, c, n.Core.Authenticate(c, token))
	}
}

// shop creates an application and returns its credentials.
func (n *watched) shop(role wire.AppRoleRequest) (id, secret string) {
	n.Application("shop", wire.ApplicationRequest{})
	role.Application = wire.StringOf("shop")
	id = n.Role("shop", role)
	secret, _ = n.SecretID("shop", approle.SecretIDRequest{})
	return id, secret
}

func (n *watched) logins(id, secret string, remotes ...string) {
	for _, remote := range remotes {
		_, _, _ = n.AppRole.Login(n.T.Context(), n.LoginCall(remote), kmstest.Credentials(id, secret))
	}
}

func (n *watched) verify(audience string, tokens ...string) {
	_, err := n.JWT.Verify(n.RootCall("jwt/verify/acme"), "acme", jwt.VerifyOptions{Audience: audience}, tokens, len(tokens) > 1)
	n.Succeeds(err)
}

func TestFailedAuthentications(t *testing.T) {
	n := watch(t)
	n.refused(99, "mistyped", "192.0.2.1") // most get no record of their own
	n.after(quiet)
	n.refused(99, "mistyped", "192.0.2.1")
	n.after(time.Minute)
	n.logins("no role", "no secret", "192.0.2.2")
	n.after(2*time.Minute, "raised auth_failures")
	if n.fields["remote"] != "192.0.2.1" || n.fields["count"] != "100" {
		t.Errorf("fields: %v", n.fields)
	}
	n.refused(60, "mistyped", "192.0.2.1")
	n.after(4 * time.Minute) // below the threshold, above half of it
	n.Restart()
	n.after(time.Minute)
	n.refused(100, "mistyped", "192.0.2.1")
	n.after(quiet, "cleared auth_failures")
}

func TestPolicyRefusals(t *testing.T) {
	n := watch(t)
	for range 100 { // as when somebody without a token tries to reset an unseal
		n.Core.Reject(n.Begin("PUT", "sys/unseal", "192.0.2.1").Origin, nil, errs.PermissionDenied)
	}
	n.after(quiet, "cleared auth_failures", "raised auth_failures")
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}})
	for range 100 {
		_ = n.Sys.MayReadMetrics(n.Call(token, "GET", "sys/metrics"))
	}
	n.after(0, "raised policy_refusals")
	n.Alarms.Configure(func(o *alarm.Options) { o.Disable = []string{"policy_refusals"} })
	n.after(0, "cleared policy_refusals")
}

func TestNewNetwork(t *testing.T) {
	n := watch(t)
	id, secret := n.shop(wire.AppRoleRequest{})
	n.logins(id, secret, "192.0.2.1")
	n.after(30 * time.Minute)
	n.logins(id, secret, "2001:db8:0:1::1")
	n.Restart()
	n.Alarms.Configure(func(o *alarm.Options) { o.KnownNetworks = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")} })
	n.after(2 * time.Hour)
	n.logins(id, secret, "192.0.2.200", "::ffff:192.0.2.7", "2001:db8:0:2::9", "10.1.2.3")
	n.logins(id, "wrong", "198.51.100.1")
	n.after(0)
	n.logins(id, secret, "198.51.100.1", "198.51.100.2")
	n.after(0, "raised new_network shop 198.51.100.0/24")
	n.after(60*24*time.Hour, "cleared new_network shop 198.51.100.0/24")
	n.logins(id, secret, "198.51.100.1")
	n.after(60 * 24 * time.Hour)
	n.after(24 * time.Hour)
	n.logins(id, secret, "198.51.100.1", "192.0.2.1")
	n.after(0, "raised new_network shop 192.0.2.0/24")
}

// Anybody with the role id can send such a login. It must neither raise the alarm nor make its
// network known.
func TestNewNetworkIgnoresAFailedLoginWithAnotherCode(t *testing.T) {
	n := watch(t)
	id, secret := n.shop(wire.AppRoleRequest{})
	n.logins(id, secret, "192.0.2.1")
	n.after(2 * time.Hour)
	c := n.Begin("POST", "jwt/introspect/acme", "198.51.100.1")
	if n.AuthenticateApplication(c, id, "wrong") == nil || c.RefusedApplication != "shop" {
		t.Fatal("want a refusal that names the application")
	}
	n.Core.Reject(c.Origin, c, errs.Sealed) // as when the node seals before it has checked the latest state
	n.after(0)
	n.logins(id, secret, "198.51.100.1")
	n.after(0, "raised new_network shop 198.51.100.0/24")
}

func TestTokenSpike(t *testing.T) {
	n := watch(t)
	n.Issuer("acme", "HS256", `{"typ":"JWT"}`)
	issue := func(count int) {
		_, err := n.JWT.Sign(n.RootCall("jwt/sign/acme/access"), "acme", "access", slices.Repeat([]jwt.SignRequest{kmstest.Subject("u")}, count), nil, true)
		n.Succeeds(err)
	}
	lowFloor := func(o *alarm.Options) { o.TokensIssued = 5 }
	n.Alarms.Configure(lowFloor)
	id, secret := n.shop(wire.AppRoleRequest{})
	for range 3 {
		issue(10)
		n.Token(auth.TokenRequest{})
		n.after(quiet)
	}
	n.Restart()
	n.Alarms.Configure(lowFloor)
	for range 2 { // the first spike does not hide the second
		issue(29)
		n.logins(id, secret, slices.Repeat([]string{"127.0.0.1"}, 4)...)
		n.after(0)
		n.MustIssue("acme", "u")
		n.Token(auth.TokenRequest{})
		n.after(0, "raised token_spike jwt", "raised token_spike service")
		n.after(quiet, "cleared token_spike jwt", "cleared token_spike service")
		n.after(quiet)
	}
	issue(30)
	n.after(0, "raised token_spike jwt")
	for range 80 { // a lasting level is accepted
		issue(8)
		n.Alarms.Pass(time.Minute)
	}
	n.after(0, "cleared token_spike jwt")
}

// The first upgraded node sees only its own share of the networks and tokens.
func TestARollingUpgradeRaisesNothing(t *testing.T) {
	n := watch(t)
	n.Alarms.Configure(func(o *alarm.Options) { o.TokensIssued, o.LearnFor = 1, time.Minute })
	id, secret := n.shop(wire.AppRoleRequest{})
	_, unsupported := n.Core.Replica.AnswerPeer(t.Context(), "n2", "of a later release", nil)
	work := func(answer error, remotes ...string) {
		for range 6 {
			n.Alarms.PeerFails(answer)
			n.logins(id, secret, remotes...)
			n.after(4 * time.Minute)
		}
	}
	work(unsupported, "192.0.2.1")
	work(nil, "192.0.2.1", "192.0.2.2", "198.51.100.1", "198.51.100.2")

	n.Alarms.PeerFails(unsupported) // this answer has no MAC, and must not turn off what was learned
	n.logins(id, secret, slices.Repeat([]string{"203.0.113.1"}, 24)...)
	n.after(0, "raised new_network shop 203.0.113.0/24", "raised token_spike service")
}

func TestCompromisedKey(t *testing.T) {
	n := watch(t)
	n.Issuer("acme", "", `{"typ":"JWT"}`)
	token, other := n.MustIssue("acme", "a"), n.MustIssue("acme", "b")
	_, err := n.JWT.CompromiseVersion(t.Context(), n.RootCall("jwt/compromise/acme"), "acme", wire.CompromiseRequest{KID: wire.StringOf(n.Latest("acme").KID)})
	n.Succeeds(err)
	n.verify("api://orders", n.MustIssue("acme", "c"))
	n.verify("api://orders", token[:strings.LastIndex(token, ".")]+other[strings.LastIndex(other, "."):]) // the kid alone is public
	n.after(0)
	n.verify("api://orders", token, other)
	n.after(quiet, "cleared compromised_key acme:v1", "raised compromised_key acme:v1")
	n.verify("api://other", token)
	n.after(0, "raised compromised_key acme:v1", "raised wrong_audience acme")

	ref := n.Key("web", "ed25519")
	signature, err := n.Sign(ref)
	n.Succeeds(err)
	_, err = n.Transit.SetKeyState(t.Context(), n.RootCall("transit/keys/web/state"), ref, wire.VersionStateRequest{Version: wire.IntOf(1), State: wire.StringOf("compromised")})
	n.Succeeds(err)
	n.after(0)
	_, _ = n.Transit.Verify(n.RootCall("transit/verify/web"), ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello"), Signature: signature}}, false)
	n.after(0, "raised compromised_key web:v1")
}

func TestWrongAddress(t *testing.T) {
	n := watch(t)
	id, secret := n.shop(wire.AppRoleRequest{SecretIDBoundCIDRs: []string{"127.0.0.0/8"}, TokenBoundCIDRs: []string{"127.0.0.0/24"}})
	token, info, err := n.Login(id, secret)
	n.Succeeds(err)
	n.logins(id, "wrong", "192.0.2.1")
	n.after(2 * time.Hour)
	n.logins(id, secret, "192.0.2.1")
	n.after(quiet, "cleared wrong_address role shop", "raised wrong_address role shop")
	c := n.Begin("POST", "jwt/introspect/acme", "127.0.1.1")
	n.Core.Reject(c.Origin, c, n.AuthenticateApplication(c, id, secret))
	n.refused(3, token, "192.0.2.1")
	n.after(0, "raised wrong_address role shop", "raised wrong_address token "+info.Accessor)
}

func TestWrongAudience(t *testing.T) {
	n := watch(t)
	n.Issuer("acme", "", `{"typ":"JWT"}`)
	token := n.MustIssue("acme", "a")
	n.verify("api://orders", token, "no token")
	n.after(0)
	for _, present := range []func(){
		func() { n.verify("api://billing", token) },
		func() { n.verify("api://billing", "no token", token) },
		func() { n.Introspect(n.RootCall("jwt/introspect/acme"), token, "api://billing") },
	} {
		present()
		n.after(quiet, "cleared wrong_audience acme", "raised wrong_audience acme")
	}
}

func TestSearchFindsTheAlarmOfATokenAndItsCaller(t *testing.T) {
	n := watch(t)
	n.Issuer("acme", "", `{"typ":"JWT"}`)
	for _, others := range [][]string{nil, {"no token"}} { // alone, and in a batch
		issued, err := n.Issue("acme", kmstest.Subject("a"))
		n.Succeeds(err)
		n.verify("api://billing", append(others, string(issued.Token))...)
		n.after(quiet, "cleared wrong_audience acme", "raised wrong_audience acme")
		queries := []string{"jti=" + issued.JTI}
		if others == nil {
			queries = append(queries, "who=root")
		}
		for _, query := range queries {
			found, err := n.AuditQuery.Search(t.Context(), n.RootCall("sys/audit/search"), "operation=alarm/raised&"+query)
			if err != nil || len(found.Records) != 1 {
				t.Errorf("%s beside %q: %+v, %v", query, others, found.Records, err)
			}
		}
	}
}

func TestDamagedStateIsReplaced(t *testing.T) {
	n := watch(t)
	n.Succeeds(n.Close())
	for _, name := range []string{"alarms.json", "alarms.json.new"} {
		n.Succeeds(os.WriteFile(filepath.Join(n.Dir, "audit", name), []byte(`{"active":[{"al`), 0o600))
	}
	n.Open()
	n.Unseal()
	n.refused(100, "mistyped", "192.0.2.1")
	n.Restart()
	n.after(quiet, "cleared auth_failures", "raised auth_failures")
}

func TestOnlyUnsealedMembersGetReports(t *testing.T) {
	n := watch(t)
	question, err := n.Alarms.Question("n2")
	n.Succeeds(err)
	answers := func(from string, body []byte) bool {
		_, err := n.Core.Replica.AnswerPeer(t.Context(), from, "alarms", body)
		return err == nil
	}
	if !answers("n2", question) || answers("n3", question) || answers("n2", []byte(`{"body":{}}`)) || answers("n2", nil) {
		t.Error("want an answer to the sender's own authenticated question, and to no other")
	}
	n.Succeeds(n.Close())
	if n.Open(); answers("n2", question) {
		t.Error("a sealed node answered")
	}
}
