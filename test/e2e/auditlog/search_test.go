//go:build slow

package auditlog_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func auditCommand(t *testing.T, n *apitest.Node, line string) *exec.Cmd {
	binary := apitest.Binary(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, binary, strings.Fields("audit "+line)...)
	cmd.Env = []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root()}
	return cmd
}

func TestAuditSearchNamesSealedAndKilledNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	killed, followers := c.Leader(), c.Followers()
	alive, sealed, root := followers[0], followers[1], c.Nodes[0].Root()
	killed.Must("transit/keys/web", object{"type": "ed25519"})
	var all []string
	served := map[*apitest.Node][]string{}
	sign := func(n *apitest.Node) string {
		r := n.DoRetrying("POST", "transit/sign/web", root, object{"input": "aGk="})
		apitest.WantStatus(t, r, 200)
		all, served[n] = append(all, r.RequestID()), append(served[n], r.RequestID())
		return r.RequestID()
	}
	for i := range 9 {
		sign(c.Nodes[i%3])
	}
	f := client.AuditFilter{Key: "web", Operation: "transit/sign", Outcome: "ok"}
	if ids, covered := fixture.SearchedIDs(t, f, c.Nodes...); !slices.Equal(ids, all) || covered.Incomplete {
		t.Errorf("got %v, want %v: %+v", ids, all, covered)
	}
	count := alive.DoRetrying("GET", "sys/audit/count?operation=transit/sign&outcome=ok&by=node", root, nil) // a retried signature has a refusal too
	if fmt.Sprint(count.At("data", "total", "requests")) != "9" {
		t.Error(count)
	}
	if ids, _ := fixture.SearchedIDs(t, client.AuditFilter{RequestID: count.RequestID(), Operation: "audit/question", Who: "root"}, alive); len(ids) != 3 {
		t.Errorf("%d nodes recorded the question", len(ids))
	}

	await, interrupt := followAudit(t, alive, "-n 1 -o json --operation transit/sign")
	await(all[8])
	unseen := sign(sealed)
	apitest.WantStatus(t, sealed.Post("sys/seal", root, nil), 204)
	killed.Kill()
	c.Eventually("the last unsealed node leads and serves", func() bool {
		return alive.Get("sys/leader", "").At("is_self") == true && alive.Get("sys/audit/count", root).Status == 200
	})
	await(sign(alive))
	if ids, covered := fixture.SearchedIDs(t, f, alive); !slices.Equal(ids, served[alive]) || !covered.Incomplete {
		t.Errorf("got %v, want %v: %+v", ids, served[alive], covered)
	}
	wantExit := func(line string, code int, texts ...string) {
		t.Helper()
		cmd := auditCommand(t, alive, line)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(string(out), text) }) {
			t.Errorf("%s: %v, want %d and %q\n%s", line, cmd.ProcessState, code, texts, out)
		}
	}
	missing := func(n *apitest.Node) string { return "INCOMPLETE: node " + n.ID() + " did not respond: it " }
	for _, line := range []string{"search --key web", "count --by key -o json", "report -o csv", "tail --key web"} {
		wantExit(line, 5, "web", missing(sealed)+"is sealed", missing(killed)+"is silent")
	}
	wantExit("count --node "+alive.ID(), 0)

	c.Unseal(sealed)
	await(unseen)
	if out, code := interrupt(); code != 5 || strings.Count(out, unseen) != 1 || strings.Count(out, all[8]) != 1 {
		t.Errorf("tail -f: exit code %d\n%s", code, out)
	}
	apitest.WantStatus(t, alive.DoRetrying("POST", "sys/storage/raft/remove-peer", root, fixture.ServerID(killed.ID())), 204)
	wantExit("count", 5, missing(killed)+"was removed")
	wantExit("count --skip-removed", 0)
	wantExit("report --keys -o csv", 5, missing(killed)+"was removed", "former nodes")

	wantExit("history all", 5, "removed node "+killed.ID(), missing(killed)+"was removed")

	later := time.Now().UTC().Add(time.Hour)
	for query, want := range map[string]bool{"history?kind=all": false, "count?": false, "count?node=" + killed.ID(): true} {
		r := alive.DoRetrying("GET", "sys/audit/"+query+"&from="+later.Format(time.RFC3339), root, nil)
		if r.At("data", "incomplete") != want {
			t.Errorf("%s after the removal: got %s, want incomplete to be %t", query, r, want)
		}
	}

	query := client.InventoryQuery{Key: "web", Usage: "keys", From: later, To: later.Add(time.Hour)}
	inventory, err := alive.Client(root).Sys().KeyInventory(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	if got := inventory.Keys[0].Usage; got.Status != "unused" {
		t.Errorf("usage in a period after the removal is %+v, want unused", got)
	}
}

// followAudit starts "signet audit tail -f". await returns once the command has printed a text.
func followAudit(t *testing.T, n *apitest.Node, flags string) (await func(text string), interrupt func() (output string, code int)) {
	cmd := auditCommand(t, n, "tail -f "+flags)
	pipe, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	lines, seen := bufio.NewScanner(pipe), ""
	await = func(text string) {
		t.Helper()
		for !strings.Contains(seen, text) {
			if !lines.Scan() {
				t.Fatalf("tail -f did not print %s:\n%s", text, seen)
			}
			seen += lines.Text() + "\n"
		}
	}
	return await, func() (string, int) {
		_ = cmd.Process.Signal(os.Interrupt)
		for lines.Scan() {
			seen += lines.Text() + "\n"
		}
		_ = cmd.Wait()
		return seen, cmd.ProcessState.ExitCode()
	}
}

func TestAuditDeviceMayBeNamedSearch(t *testing.T) {
	t.Parallel()
	n := apitest.FreshDev(t)
	for _, method := range []string{"POST", "PUT", "DELETE"} {
		got, want := n.Do(method, "sys/audit/search", n.Root(), nil), n.Do(method, "sys/audit/other", n.Root(), nil)
		apitest.WantStatus(t, got, want.Status)
	}
	apitest.WantStatus(t, n.Get("sys/audit/other", n.Root()), 405)
	if r := n.Get("sys/audit/search", n.Root()); r.At("data", "records") == nil || r.At("records") != nil {
		t.Errorf("the records must be in data only: %s", r)
	}
}
