package apitest_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

// Whoever changes a node's log may also end the node. The others keep the alarm until it is acknowledged.
func TestTheAlarmOfAFindingOutlastsItsNode(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader, victim, other := c.Leader(), c.Followers()[0], c.Followers()[1]
	status := func(addresses string) string {
		t.Helper()
		cmd := exec.Command(apitest.Binary(t), "status")
		cmd.Env = []string{"SIGNET_ADDR=" + addresses, "HOME=" + t.TempDir()}
		out, err := cmd.CombinedOutput()
		must(t, err)
		return string(out)
	}
	finding := newFinding(t, victim)
	victim.Kill()
	awaitAlarm(t, "raised audit_tampered "+victim.ID(), leader)
	awaitAlarm(t, "raised audit_tampered "+victim.ID(), other)
	open := `signet_audit_open_findings{alarm="audit_tampered",node_id="` + victim.ID() + `"}`
	if got := sumOf(t, scrape(t, other, ""), open); got != 1 {
		t.Errorf("%s is %v", open, got)
	}
	const warning = "warning: open findings against the audit logs: 1; see 'signet audit verify'"
	for _, addresses := range []string{other.URL(), other.URL() + "," + leader.URL()} {
		if out := status(addresses); strings.Count(out, warning) != 1 {
			t.Errorf("the status of %s is:\n%s", addresses, out)
		}
	}

	must(t, other.Client(other.Root()).Sys().AcknowledgeAuditFindings(t.Context(), []uint64{finding}, "a test"))
	awaitAlarm(t, "cleared audit_tampered "+victim.ID(), leader)
	awaitAlarm(t, "cleared audit_tampered "+victim.ID(), other)
	if out := status(other.URL()); strings.Contains(out, "findings") {
		t.Errorf("the status after the acknowledgement is:\n%s", out)
	}
}
