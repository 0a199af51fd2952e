package quota

import (
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestUnchangedQuotasKeepTheirLimiters(t *testing.T) {
	t.Parallel()
	a, b := quotaOf("a", 1, sec), quotaOf("b", 1, sec)
	b.Per = authstate.QuotaPerToken
	one := compileQuotas(stateWith(t, a, b), nil)
	two := compileQuotas(stateWith(t, b, a), one)
	if len(one.source) != 1 || len(one.token) != 1 || one.source[0] != two.source[0] || one.token[0] != two.token[0] {
		t.Error("unchanged quotas got new limiters")
	}
	a.Block = 1
	if three := compileQuotas(stateWith(t, a, b), two); three.source[0] == two.source[0] || three.token[0] != two.token[0] {
		t.Error("want a new limiter for the changed quota only")
	}
	if compileQuotas(stateWith(t), two) != nil {
		t.Error("want a nil set for a state without quotas")
	}
}

func TestSourcesAreAddressesAndSlash64(t *testing.T) {
	t.Parallel()
	for remote, want := range map[string]string{
		"192.0.2.1": "192.0.2.1", "2001:db8:1:2:3:4:5:6": "2001:db8:1:2::/64", "2001:db8:1:2::": "2001:db8:1:2::/64",
		"2001:db8:1:3::1": "2001:db8:1:3::/64", "fe80::1%eth0": "fe80::/64", "::1": "::/64", "::ffff:192.0.2.1": "::ffff:192.0.2.1",
		"@": "@", "": "", "no:address": "no:address",
	} {
		if got := (&node.Origin{Remote: remote}).Source(); got != want {
			t.Errorf("%s counts as %s, want %s", remote, got, want)
		}
	}
}

// stateWith builds a state with the given quotas by applying commands.
func stateWith(tb testing.TB, quotas ...authstate.Quota) *state.State {
	tb.Helper()
	key := make(stored.Secret, 32)
	commands := []state.Command{&state.Genesis{
		Cluster: clusterstate.Cluster{ID: random.UUID(), Name: "test", Created: 1, TokenKey: key, AuditKey: key},
		Mount:   mounts.Mount{UUID: random.UUID(), Path: "transit/", Type: "transit"},
		Default: authstate.Policy{Name: "default", Text: "# none"},
		Root:    authstate.Token{Hash: make([]byte, 32), Accessor: "a", Policies: []string{"root"}},
	}}
	for _, q := range quotas {
		commands = append(commands, &authstate.PutQuota{Quota: q})
	}
	st := state.New()
	for i, cmd := range commands {
		var err error
		numbered := &state.Numbered{Epoch: 1, Seq: uint64(i + 1), At: 1, Proposal: random.ProposalID(), Command: cmd}
		if st, _, err = state.Apply(st, uint64(i+1), numbered); err != nil {
			tb.Fatal(err)
		}
	}
	return st
}

// BenchmarkQuotas measures the cost of rate limiting before authentication. In the case with 20
// quotas, 10 cover the request's path.
func BenchmarkQuotas(b *testing.B) {
	for _, n := range []int{2, 20} {
		var quotas []authstate.Quota
		for i := range n {
			q := quotaOf(fmt.Sprint("q", i), maxQuotaBurst, ms)
			q.Path = []string{"transit", "transit/sign/web", "transit/sign/other", "auth"}[i%4]
			quotas = append(quotas, q)
		}
		set, started := compileQuotas(stateWith(b, quotas...), nil), time.Now()
		o := node.Origin{Path: "transit/sign/web", Remote: "192.0.2.1"}
		limit := func() error {
			return admit(o.Path, int64(time.Since(started)), scope{set.source, o.Source(), "from this address"})
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := limit(); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprint(n, "/parallel"), func(b *testing.B) {
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if err := limit(); err != nil {
						b.Error(err)
					}
				}
			})
		})
	}
}
