package nodetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

func TestPageOfDetailsIsBounded(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	names := strings.Fields("a b c d e")
	for _, tc := range []struct {
		entryBytes, limit int
		want              string
	}{{1, 4, "[a b c d] d"}, {1, 5, "[a b c d e] "}, {2 << 20, 5, "[a b] b"}, {5 << 20, 5, "[a] a"}} {
		described := 0
		page, err := n.Core.ListDetails(n.Call(n.Root, "LIST", "things"), node.Listing{
			List:     node.Operation{Name: "things/list", Need: policy.List},
			Names:    func(_ *node.Call, _ string, limit int) ([]string, error) { return names[:min(limit, len(names))], nil },
			Describe: func(*node.Call, string) any { described++; return strings.Repeat("x", tc.entryBytes) },
		}, "", tc.limit)
		n.Succeeds(err)
		if got := fmt.Sprint(page.Keys, " ", page.Next); got != tc.want || described != len(page.Keys) {
			t.Errorf("%+v: got %q after describing %d", tc, got, described)
		}
	}
}
