//go:build slow

package upgrade_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// Three nodes run through three simulated months in 15-day clock jumps. The test waits eleven
// minutes after each jump, because nodes postpone irreversible work for ten minutes after a clock
// change.
func TestThreeMonths(t *testing.T) {
	if os.Getenv("SIGNET_TEST_MONTHS") != "1" {
		t.Skip("takes 70 minutes; SIGNET_TEST_MONTHS=1 runs it")
	}
	const day = 24 * time.Hour
	c := apitest.NewCluster(t, 3, apitest.Clocked(), apitest.TLS(fixture.CertificateFor(t, 70*day)), apitest.AuditBlock(`keep_for = "40d"`))
	n := c.Nodes[0]
	ordinary := n.Must("auth/token/create", object{"policies": "default", "ttl": "768h"}).Text("auth", "client_token")
	periodic := n.Must("auth/token/create-orphan", object{"policies": "default", "period": "480h"}).Text("auth", "client_token")
	n.Must("transit/keys/web", object{"type": "ecdsa-p256", "auto_rotate_period": "600h"})
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "jwks_max_age": "5s", "rotation": object{"period": "600h"}})
	n.Must("jwt/issuers/acme/profiles/access", object{"typ": "JWT", "ttl": "480h", "max_ttl": "480h"})

	var signatures []apitest.Reply // one sign response from each round of the loop below
	var tokens []string
	for leap := range 7 {
		today := 15 * leap
		if leap > 0 {
			for _, node := range c.Nodes {
				node.SetClock(time.Duration(today) * day)
			}
			time.Sleep(11 * time.Minute)
		}
		var seen []string
		check := func(what string, got, want any) {
			if seen = append(seen, fmt.Sprint(what, " ", got)); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("day %d: %s: %v, want %v", today, what, got, want)
			}
		}
		c.Settle()
		signatures = append(signatures, n.Must("transit/sign/web", object{"input": "aGk="}))
		tokens = append(tokens, n.Must("jwt/sign/acme/access", object{"sub": "user", "aud": "api"}).Text("data", "token"))
		check("token of 32 days", n.Get("auth/token/lookup-self", ordinary).Status == 200, today < 32)
		check("renewal of the periodic token", n.Post("auth/token/renew-self", periodic, nil).Status, 200)
		check("key version", fixture.LatestVersion(t, n), 1+today/30)
		check("issuer version", n.Get("jwt/issuers/acme", n.Root()).At("data", "active_version"), 1+today/30)
		check("barrier key version", n.Get("sys/key-status", n.Root()).At("data", "term"), 1+today/90)
		check("certificate warning", strings.Contains(n.Log(), "certificate expires soon"), today >= 60)
		check("certificate error", strings.Contains(n.Log(), "certificate has expired"), today > 70)
		for i, signature := range signatures {
			age := today - 15*i
			check(fmt.Sprintf("JWT of %d days", age), c.Nodes[1].Must("jwt/verify/acme", object{"token": tokens[i], "audience": "api"}).At("data", "active"), age < 20)
			check("signature", c.Nodes[2].Must("transit/verify/web", object{"input": "aGk=", "signature": signature.Text("data", "signature")}).At("data", "valid"), true)
			if age != 45 { // check every age but 45 days, when the audit record may or may not be pruned yet
				check("its record", len(fixture.Records(t, n, fixture.OfRequest(signature))) == 1, age < 40)
			}
		}
		t.Logf("day %d: %s; rotations %v", today, strings.Join(seen, ", "), fixture.LogRotations(t, n))
	}
	// Check that every node still restarts. Then start fresh audit logs, because CheckAll does not
	// support pruned logs.
	for _, node := range c.Nodes {
		node.Stop()
		node.Start()
		c.Unseal(node)
		c.Settle()
		node.Must("transit/sign/web", object{"input": "aGk="})
		fixture.LogRotations(t, node)
	}
	for _, node := range c.Nodes {
		node.Stop()
		node.Tampers()
		apitest.NoError(t, os.RemoveAll(node.AuditDir()))
		node.Forget()
		node.Start()
	}
}
