//go:build slow

package auditlog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestHistoryAndDescendantsSpanNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader, followers, root := c.Leader(), c.Followers(), c.Nodes[0].Root()
	create := func(n *apitest.Node, path, parent string) apitest.Reply {
		return n.DoRetrying("POST", path, parent, map[string]any{"display_name": "ci"})
	}
	leaked := create(leader, "auth/token/create", root)
	child := create(followers[0], "auth/token/create", leaked.Text("auth", "client_token"))
	orphan := create(leader, "auth/token/create-orphan", child.Text("auth", "client_token"))
	followers[1].DoRetrying("POST", "sys/policies/acl/left-behind", orphan.Text("auth", "client_token"),
		map[string]any{"policy": `path "transit/*" { capabilities = ["update"] }`})
	leader.Must("auth/token/revoke-accessor", map[string]any{"accessor": leaked.Text("auth", "accessor")})

	wantInPages := func(query, want string) {
		t.Helper()
		var all strings.Builder
		for after := ""; ; {
			page := leader.DoRetrying("GET", query+after, root, nil)
			fmt.Fprintln(&all, page.At("data"))
			next, _ := page.At("data", "next").(string)
			if next == "" {
				break
			}
			after = "&after=" + next
		}
		if !strings.Contains(all.String(), want) {
			t.Errorf("%s lacks %q: %s", query, want, &all)
		}
	}
	search := "sys/audit/search?descendants=true&accessor=" + leaked.Text("auth", "accessor") +
		"&node=" + followers[1].ID()
	wantInPages(search, "left-behind")
	wantInPages("sys/audit/history?kind=policy&name=left-behind", "transit/*")

	followers[0].Stop()
	wantInPages(search, "descendants that were created there may be missing")
}
