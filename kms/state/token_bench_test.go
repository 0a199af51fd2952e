package state

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// tokenKind returns the command that creates token number i. The machine comes from withManyTokens.
type tokenKind func(m *machine, i int) Command

// numberedToken returns a token with a hash and an accessor like those of a real one.
func numberedToken(m *machine, i int) authstate.Token {
	h := sha256.Sum256(fmt.Append(nil, i))
	return authstate.Token{
		Hash: h[:], Accessor: authstate.AccessorFor(h[:], "abcdefgh"), Policies: []string{"default", "p"},
		Created: m.now, TTL: 3600, Expire: m.now + 3600*second + int64(i), Renewable: true,
	}
}

func childToken(m *machine, i int) Command {
	t := numberedToken(m, i)
	t.Parent, t.DisplayName, t.Path = hash("root"), "token", "auth/token/create"
	return &authstate.CreateToken{Token: t}
}

// appRoleToken spreads the tokens over 10 roles with different policies.
func appRoleToken(m *machine, i int) Command {
	t, role := numberedToken(m, i), fmt.Sprint("service-", i%10)
	t.DisplayName, t.Path, t.Application = "approle", authstate.LoginPath, "shop"
	t.Policies, t.Meta = []string{"default", role}, map[string]string{authstate.LoginRole: role}
	return &authstate.CreateToken{Token: t}
}

// jwtToken has three mapped claims, one of which differs in each login, and a proof of 1,000 bytes.
func jwtToken(m *machine, i int) Command {
	c := m.externalLogin("")
	t := numberedToken(m, i)
	t.DisplayName, t.Path, t.Application = "ci-repo:acme/shop:ref:refs/heads/main", c.Token.Path, c.Token.Application
	t.Meta = map[string]string{
		authstate.LoginRole: "deploy", "role": "deploy", "repository": "acme/shop", "ref": "refs/heads/main", "run": fmt.Sprint(i),
	}
	c.Token, c.Proof = t, stored.Secret(fmt.Sprintf("%1000d", i))
	return c
}

// withManyTokens returns a machine with count tokens of a kind. Each command is decoded from its log entry, as on a node.
func withManyTokens(tb testing.TB, kind tokenKind, count int) *machine {
	m := raised(tb)
	for _, c := range []Command{enable("ci", "auth/ci/", mounts.JWTMount), application("shop"), externalConfig("a"), externalRole("main", 60)} {
		m.ok(c)
	}
	for i := range count {
		m.ok(kind(m, i))
	}
	return m
}

// tokenMemory returns the bytes of live heap per token, in the state that created the tokens and in one that was read from
// its snapshot.
func tokenMemory(tb testing.TB, kind tokenKind, count int) (created, read float64) {
	empty := liveHeap()
	m := withManyTokens(tb, kind, count)
	m.after(11 * 60) // the records of the proposals expire
	for m.s.Dedup.Proposals.Len() > 1 {
		m.ok(&clusterstate.Tick{})
	}
	created = float64(liveHeap()-empty) / float64(count)
	m.s = reread(tb, m.s)
	read = float64(liveHeap()-empty) / float64(count)
	runtime.KeepAlive(m)
	return created, read
}

// The limit leaves less room than the struct's next size class, or another copy of the hash, would take.
// The test measures the heap, so it is not parallel.
func TestTokensAreCompact(t *testing.T) {
	const limit = 490
	for name, kind := range map[string]tokenKind{"child": childToken, "approle": appRoleToken} {
		if created, read := tokenMemory(t, kind, 5000); max(created, read) > limit {
			t.Errorf("%s: a token takes %.0f bytes when created and %.0f when read, want at most %d", name, created, read, limit)
		}
	}
}

// BenchmarkTokenMemory reports the bytes of live heap per token, with 100,000 tokens.
func BenchmarkTokenMemory(b *testing.B) {
	for _, c := range []struct {
		name string
		kind tokenKind
	}{{"child", childToken}, {"approle", appRoleToken}, {"jwt", jwtToken}} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				created, read := tokenMemory(b, c.kind, 100_000)
				b.ReportMetric(created, "B/created-token")
				b.ReportMetric(read, "B/read-token")
			}
		})
	}
}

// BenchmarkMassRevocation measures how long the commands that can revoke many tokens occupy the state machine. The state
// has 100,000 tokens of AppRole logins, 100,000 children of the root token, and 10,000 roles.
func BenchmarkMassRevocation(b *testing.B) {
	m := withManyTokens(b, func(m *machine, i int) Command { return []tokenKind{appRoleToken, childToken}[i%2](m, i) }, 200_000)
	m.ok(application("unused"))
	m.ok(&authstate.DeleteExternalRole{Name: "ci/deploy"})
	for i := range 10_000 {
		m.ok(approle(fmt.Sprint("role-", i), ""))
	}
	full := m.s
	for _, c := range []struct {
		name    string
		command Command
		removed int
	}{
		{"path without tokens", &RevokePath{Prefix: "auth/ci", ID: "i"}, 0},
		{"path of logins", &RevokePath{Prefix: "auth/approle", ID: "i"}, 100_000},
		{"path of children", &RevokePath{Prefix: "auth/token/create", ID: "i"}, 100_000},
		{"parent", &authstate.RevokeToken{Hash: hash("root")}, 100_001},
		{"application without tokens", &DeleteApplication{Name: "unused"}, 0},
		{"application", &DeleteApplication{Name: "shop"}, 100_000},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				m.t, m.s = b, full
				if removed := m.ok(c.command); removed != c.removed {
					b.Fatalf("%v tokens were removed, want %d", removed, c.removed)
				}
			}
		})
	}
}
