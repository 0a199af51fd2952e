package kms_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
)

// These tests of package quota need a whole node. Next to that package's internal tests, they would make go test
// compile most of the server a second time.

// requestFrom counts a request from remote, and returns an error if it is rate limited.
func requestFrom(n *kmstest.Node, path, remote string) error {
	return n.Quota.LimitSource(node.Origin{Path: path, Remote: remote})
}

func TestQuotaLifeCycle(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	list := func() ([]string, error) { return n.Quota.List(n.Call(n.Root, "LIST", "sys/quotas/rate-limit")) }
	if names, err := list(); !errors.Is(err, errs.NotFound) {
		t.Fatalf("an empty list: %v, %v", names, err)
	}
	q := kmstest.Quota{Name: "api", Path: "transit/", Per: wire.QuotaPerToken, Rate: 2.5, Interval: 90 * time.Second, Block: time.Minute}
	n.MustWriteQuota(q)
	n.MustWriteQuota(kmstest.Quota{Name: "all", Rate: 1e9, Interval: time.Millisecond})
	n.Restart()
	want := wire.QuotaData{Type: wire.QuotaType, Name: q.Name, Path: q.Path, Per: q.Per, Rate: q.Rate, Interval: wire.DurationOf(q.Interval), BlockInterval: wire.DurationOf(q.Block)}
	if got, err := n.Quota.Read(n.RootCall("sys/quotas/rate-limit/api"), "api"); err != nil || got != want {
		t.Fatalf("after a restart: %+v, %v", got, err)
	}
	if names, err := list(); err != nil || fmt.Sprint(names) != "[all api]" {
		t.Fatal(names, err)
	}
	for range 2 { // the second delete must succeed too
		if err := n.Quota.Delete(t.Context(), n.RootCall("sys/quotas/rate-limit/api"), "api"); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := n.Quota.Read(n.RootCall("sys/quotas/rate-limit/api"), "api"); !errors.Is(err, errs.NotFound) {
		t.Fatal(err)
	}
	log := string(n.AuditLog())
	for _, want := range []string{`"quota":"api"`, `"quota_path":"transit/"`, `"rate":"2.5"`, `"per":"token"`, `"block_interval":"1m0s"`, `sys/quotas/delete`} {
		if !strings.Contains(log, want) {
			t.Errorf("%s is not in the audit log", want)
		}
	}
}

func TestQuotasThatAreRefused(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	good := kmstest.Quota{Name: "q", Rate: 1, Interval: time.Second}
	secret := strings.Repeat("a", 43)
	for name, change := range map[string]func(q *kmstest.Quota){
		"no name":            func(q *kmstest.Quota) { q.Name = "" },
		"a token as name":    func(q *kmstest.Quota) { q.Name = "sgt." + secret },
		"a token as path":    func(q *kmstest.Quota) { q.Path = "transit/sgt." + secret },
		"no rate":            func(q *kmstest.Quota) { q.Rate = 0 },
		"a negative rate":    func(q *kmstest.Quota) { q.Rate = -1 },
		"not a number":       func(q *kmstest.Quota) { q.Rate = math.NaN() },
		"infinite rate":      func(q *kmstest.Quota) { q.Rate = math.Inf(1) },
		"rate too high":      func(q *kmstest.Quota) { q.Rate = 1.1e9 },
		"rate too low":       func(q *kmstest.Quota) { q.Rate = 1e-300 },
		"one in two days":    func(q *kmstest.Quota) { q.Rate, q.Interval = 0.5, 24*time.Hour },
		"a short interval":   func(q *kmstest.Quota) { q.Interval = time.Millisecond - 1 },
		"a long interval":    func(q *kmstest.Quota) { q.Interval = 24*time.Hour + 1 },
		"negative interval":  func(q *kmstest.Quota) { q.Interval = -1 },
		"a negative block":   func(q *kmstest.Quota) { q.Block = -1 },
		"a long block":       func(q *kmstest.Quota) { q.Block = 24*time.Hour + 1 },
		"v1":                 func(q *kmstest.Quota) { q.Path = "v1/transit" },
		"a leading slash":    func(q *kmstest.Quota) { q.Path = "/transit" },
		"a star inside":      func(q *kmstest.Quota) { q.Path = "transit/*/web" },
		"a plus":             func(q *kmstest.Quota) { q.Path = "transit/+/web" },
		"dots":               func(q *kmstest.Quota) { q.Path = "transit/../sys" },
		"a space":            func(q *kmstest.Quota) { q.Path = "transit /x" },
		"an empty segment":   func(q *kmstest.Quota) { q.Path = "transit//" },
		"a long path":        func(q *kmstest.Quota) { q.Path = strings.Repeat("b", 513) },
		"exempt path":        func(q *kmstest.Quota) { q.Path = "sys/seal" },
		"exempt path, slash": func(q *kmstest.Quota) { q.Path = "sys/unseal/" },
	} {
		q := good
		change(&q)
		if err := n.WriteQuota(q); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", name, err)
		} else if strings.Contains(err.Error(), secret) {
			t.Errorf("%s: the error contains the secret: %v", name, err)
		}
	}
	if _, err := n.Quota.Read(n.RootCall("sys/quotas/rate-limit/q"), "q"); !errors.Is(err, errs.NotFound) {
		t.Fatalf("an invalid quota was stored: %v", err)
	}
	if strings.Contains(string(n.AuditLog()), secret) {
		t.Error("the audit log contains the secret")
	}
	n.MustWriteQuota(good)
	n.MustWriteQuota(kmstest.Quota{Name: "least", Rate: 1, Interval: 24 * time.Hour, Block: 24 * time.Hour, Path: "transit/sign/*"})
}

// Once the maximum number of quotas exists, one can be replaced but none can be added.
func TestTheNumberOfQuotasIsBounded(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	const maxQuotas = 128 // as documented in docs/limits.md
	for i := range maxQuotas {
		n.MustWriteQuota(kmstest.Quota{Name: fmt.Sprint("q", i), Rate: 1e9, Interval: time.Second})
	}
	one := kmstest.Quota{Name: "more", Rate: 1e9, Interval: time.Second}
	if err := n.WriteQuota(one); !errors.Is(err, errs.BadRequest) {
		t.Fatalf("quota %d: %v", maxQuotas+1, err)
	}
	one.Name = "q7"
	n.MustWriteQuota(one)
	if err := requestFrom(n, "transit/sign/web", "192.0.2.1"); err != nil {
		t.Fatal(err)
	}
}

func TestQuotasNeedSudo(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for policies, want := range map[string]error{
		`path "sys/quotas/*" { capabilities = ["create", "read", "update", "delete", "list"] }`:         errs.PermissionDenied,
		`path "sys/quotas/*" { capabilities = ["sudo"] }`:                                               errs.PermissionDenied,
		`path "sys/quotas/*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }`: nil,
	} {
		if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", policies); err != nil {
			t.Fatal(err)
		}
		token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"p"}})
		if err != nil {
			t.Fatal(err)
		}
		at := func(method string) *node.Call { return n.Call(token.Reveal(), method, "sys/quotas/rate-limit/q") }
		err = n.Quota.Write(t.Context(), at("PUT"), "q", wire.QuotaRequest{Rate: wire.FloatOf(1)})
		_, read := n.Quota.Read(at("GET"), "q")
		_, list := n.Quota.List(n.Call(token.Reveal(), "LIST", "sys/quotas/rate-limit"))
		remove := n.Quota.Delete(t.Context(), at("DELETE"), "q")
		for name, got := range map[string]error{"write": err, "read": read, "list": list, "delete": remove} {
			if !errors.Is(got, want) || (want == nil) != (got == nil) {
				t.Errorf("%s with %s: %v", name, policies, got)
			}
		}
	}
}

// A quota's counters are reset when its settings change or the node is sealed. Rewriting the same
// settings or writing another quota leaves the counters alone.
func TestQuotaCountersSurviveUnrelatedWrites(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	q := kmstest.Quota{Name: "q", Path: "transit", Rate: 1, Interval: time.Hour}
	n.MustWriteQuota(q)
	if err := requestFrom(n, "transit/sign/web", "192.0.2.1"); err != nil {
		t.Fatal(err)
	}
	over := func() error { return requestFrom(n, "transit/sign/web", "192.0.2.1") }
	limited := (*errs.Limited)(nil)
	if err := over(); !errors.As(err, &limited) || limited.After > time.Hour || limited.After < 59*time.Minute || !strings.Contains(err.Error(), " q ") {
		t.Fatalf("second request within an hour: %v", err)
	}
	for name, do := range map[string]func(){
		"write another quota":  func() { n.MustWriteQuota(kmstest.Quota{Name: "other", Rate: 1e6, Interval: time.Second}) },
		"rewrite the quota":    func() { n.MustWriteQuota(q) },
		"write a policy":       func() { _ = n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "a" {}`) },
		"delete another quota": func() { _ = n.Quota.Delete(t.Context(), n.RootCall("sys/quotas/rate-limit/x"), "x") },
	} {
		do()
		if over() == nil {
			t.Errorf("%s: the counters were reset", name)
		}
	}
	if err := requestFrom(n, "transit/sign/web", "192.0.2.2"); err != nil {
		t.Errorf("another address: %v", err)
	}
	if err := requestFrom(n, "auth/token/create", "192.0.2.1"); err != nil {
		t.Errorf("another path: %v", err)
	}
	q.Rate = 2
	n.MustWriteQuota(q)
	if err := over(); err != nil {
		t.Errorf("changing the quota did not reset its counters: %v", err)
	}
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	for range 100 {
		if err := over(); err != nil {
			t.Fatalf("a sealed node enforced a quota: %v", err)
		}
	}
	n.Unseal()
}

// Quotas never prevent monitoring, unsealing or sealing, and an authorized caller can always remove
// a quota that locks everyone out.
func TestQuotaExemptions(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "sys/quotas/*" { capabilities = ["read"] }`); err != nil {
		t.Fatal(err)
	}
	token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"p"}})
	if err != nil {
		t.Fatal(err)
	}
	n.MustWriteQuota(kmstest.Quota{Name: "source", Rate: 1, Interval: 24 * time.Hour})
	n.MustWriteQuota(kmstest.Quota{Name: "token", Rate: 1, Interval: 24 * time.Hour, Per: wire.QuotaPerToken})
	const repair = "sys/quotas/rate-limit/source"
	for _, path := range []string{"sys/health", "sys/seal-status", "sys/leader", "sys/init", "sys/unseal", "sys/verify-share", "sys/seal", repair} {
		for range 3 {
			if err := requestFrom(n, path, "192.0.2.1"); err != nil {
				t.Errorf("%s: %v", path, err)
			}
			if err := n.Core.LimitToken(n.Call(n.Root, "POST", path)); err != nil {
				t.Errorf("%s with a token: %v", path, err)
			}
		}
	}
	for _, path := range []string{"sys/quotas", "sys/quotasx", "sys/metrics", "sys/policies/acl/p", "sys/healthy", "sys/seal/x", "transit/sign/web", "", "/"} {
		remote := "source of " + path
		if err := requestFrom(n, path, remote); err != nil {
			t.Errorf("%q: first request: %v", path, err)
		}
		if err := requestFrom(n, path, remote); !errors.Is(err, errs.RateLimited) {
			t.Errorf("%q is not limited: %v", path, err)
		}
	}
	first, second := n.Core.LimitToken(n.Call(token.Reveal(), "GET", repair)), n.Core.LimitToken(n.Call(token.Reveal(), "GET", repair))
	if first != nil || !errors.Is(second, errs.RateLimited) {
		t.Errorf("token without sudo on sys/quotas: got %v, then %v; want only the second request limited", first, second)
	}
}

func TestQuotaIsCountedPerToken(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.MustWriteQuota(kmstest.Quota{Name: "t", Path: "transit", Rate: 2, Interval: time.Hour, Per: wire.QuotaPerToken})
	tokens := []string{n.Root}
	for range 2 {
		token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"default"}})
		if err != nil {
			t.Fatal(err)
		}
		tokens = append(tokens, token.Reveal())
	}
	for i, token := range tokens {
		for k := range 4 {
			if err := n.Core.LimitToken(n.Call(token, "POST", "transit/sign/web")); (err != nil) != (k >= 2) {
				t.Errorf("token %d, request %d: %v", i, k, err)
			}
		}
	}
	for range 100 { // these requests are counted by client address, so the per-token quota must not limit them
		if err := requestFrom(n, "transit/sign/web", "192.0.2.1"); err != nil {
			t.Fatal(err)
		}
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(n.Service.Quota.Collector())
	families, err := registry.Gather()
	if err != nil || len(families) != 1 {
		t.Fatal(families, err)
	}
	var text []string
	for _, m := range families[0].GetMetric() {
		text = append(text, fmt.Sprint(m.GetLabel()[0].GetValue(), " ", m.GetCounter().GetValue()))
	}
	if fmt.Sprint(text) != "[t 6]" {
		t.Errorf("metrics: %v", text)
	}
}

// A token that is over its rate limit cannot flood the audit log: only some of its refused requests
// get a record. Those records include the token's accessor.
func TestRefusalsOfATokenAreBoundedInTheLog(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	c := n.RootCall("transit/sign/web")
	before, began := strings.Count(string(n.AuditLog()), "\n"), time.Now()
	for range 1000 {
		n.Core.Reject(c.Origin, c, &errs.Limited{Text: "too many", After: time.Second})
	}
	limit := 15 + 12*int(time.Since(began).Seconds()+2)
	time.Sleep(50 * time.Millisecond) // let queued records reach the log
	log := string(n.AuditLog())
	if grown := strings.Count(log, "\n") - before; grown > limit {
		t.Errorf("1000 refusals of one token made %d records, want at most %d", grown, limit)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	log = string(n.AuditLog())
	if !strings.Contains(log, `"rate_limited"`) || !strings.Contains(log, c.Caller.Accessor) {
		t.Error("the refusals are not in the log")
	}
	n.Open()
	n.Unseal()
}
