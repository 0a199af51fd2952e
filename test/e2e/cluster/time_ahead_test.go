//go:build slow

package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// All clocks were a year fast, and have been corrected.
func TestClusterWorksWhileTimeIsAhead(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	fixture.NewIssuerWithProfile(c.Leader(), "acme", "ES256", object{"ttl": "1h"})
	fixture.PutTimeAhead(c, year)

	for _, n := range c.Nodes {
		wantReportsAYearAhead(t, n)
	}

	oldLeader := c.Leader()
	survivors := c.Followers()
	signer, revoker := survivors[0], survivors[1]
	jwt := fixture.IssueJWT(signer, "ann")
	token := signer.Must("auth/token/create", object{"policies": "default", "ttl": "1h"}).Text("auth", "client_token")
	fixture.WantDatedNow(t, jwt)
	for _, n := range c.Nodes {
		fixture.WantInactiveReason(t, n, "acme", jwt, "")
	}

	oldLeader.Kill()
	c.Settle()
	signer.Must("auth/token/create", nil) // the new leader dates a command
	for _, n := range survivors {
		fixture.WantInactiveReason(t, n, "acme", jwt, "")
		apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", token, nil), 200)
	}

	unrelated := fixture.IssueJWT(signer, "bob")
	fixture.WantDatedNow(t, unrelated)
	revoker.Must("jwt/revoke/acme", object{"sub": "ann"})
	for _, n := range survivors {
		fixture.WantInactiveReason(t, n, "acme", jwt, "revoked")
		fixture.WantInactiveReason(t, n, "acme", unrelated, "")
	}
}

func wantReportsAYearAhead(t *testing.T, n *apitest.Node) {
	t.Helper()
	if warning := fixture.WantTimeAhead(t, n, year); !strings.Contains(warning, "ahead of this node's clock") {
		t.Errorf("the warning of %s doesn't name the cause: %q", n.ID(), warning)
	}

	seconds := fixture.SumOf(t, fixture.Scrape(t, n, ""), "signet_time_ahead_seconds")
	if ahead := time.Duration(seconds) * time.Second; (year - ahead).Abs() > time.Hour {
		t.Errorf("the metric of %s is %s, want about a year", n.ID(), ahead)
	}
}
