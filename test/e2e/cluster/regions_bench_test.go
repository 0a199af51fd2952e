//go:build slow

package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// BenchmarkAcrossRegions measures requests to a cluster of three voters in one place and a replica at a round trip of 250 ms.
// It reports the median of 21 requests of each kind, in milliseconds. It needs network namespaces. Run it with -benchtime 1x.
func BenchmarkAcrossRegions(b *testing.B) {
	network := apitest.NewNetwork(b)
	c := apitest.NewCluster(b, 3, apitest.In(network))
	far := c.Add("far", apitest.In(network))
	c.Join(far, true)
	links := network.Links(c.Nodes...)
	links.Of(far).SetRoundTrip(250 * time.Millisecond)
	c.Settle()
	leader := c.Leader()
	leader.Must("transit/keys/web", object{"type": "ed25519"})

	took := map[string][]time.Duration{}
	measure := func(name string, n *apitest.Node, status int, path, token string, body object) apitest.Reply {
		began := time.Now()
		r := n.Post(path, token, body)
		if took[name] = append(took[name], time.Since(began)); r.Status != status {
			b.Errorf("%s: %s", name, r)
		}
		time.Sleep(time.Duration(len(took[name])) * 17 * time.Millisecond) // so that requests do not fall in step with replication
		return r
	}
	root, policy := leader.Root(), object{"policy": `path "transit/sign/web" { capabilities = ["update"] }`}
	for i := range 21 {
		name := fmt.Sprint("n", i)
		measure("new-policy", leader, 204, "sys/policies/acl/"+name, root, policy)
		measure("new-role", leader, 204, "auth/approle/role/"+name, root, object{"token_policies": name})
		token := measure("new-token", leader, 200, "auth/token/create", root, object{"policies": name}).Text("auth", "client_token")
		measure("revoke", leader, 204, "auth/token/revoke", root, object{"token": token})
		measure("change-policy", leader, 204, "sys/policies/acl/"+name, root, policy)
		measure("far-sign", far, 200, "transit/sign/web", root, object{"input": "aGk="})
		measure("far-revoked-token", far, 403, "transit/sign/web", token, object{"input": "aGk="})
		measure("far-new-token", far, 200, "auth/token/create", root, object{"policies": name})
	}
	b.ReportMetric(0, "ns/op")
	for name, all := range took {
		slices.Sort(all)
		b.ReportMetric(float64(all[len(all)/2].Milliseconds()), name)
	}
	links.SetRoundTrip(0)
}
