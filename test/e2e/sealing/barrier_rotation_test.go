//go:build slow

package sealing_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestRotateBarrier(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	signature := n.Must("transit/sign/web", object{"input": "aGk="}).Text("data", "signature")
	box := n.Must("transit/encrypt/box", object{"plaintext": "aGk="}).Text("data", "ciphertext")

	for i, method := range []string{"POST", "PUT"} {
		for j, body := range []any{nil, "{}"} {
			r := apitest.WantStatus(t, n.Do(method, "sys/rotate", n.Root(), body), 204)
			if len(r.Body) != 0 {
				t.Errorf("a body: %s", r)
			}
			if got := fixture.BarrierVersion(t, n); got != int64(2*i+j+2) {
				t.Errorf("term %d", got)
			}
		}
	}
	check := func() {
		t.Helper()
		if v := n.Must("transit/verify/web", object{"input": "aGk=", "signature": signature}); v.At("data", "valid") != true {
			t.Errorf("an old signature: %s", v)
		}
		if p := n.Must("transit/decrypt/box", object{"ciphertext": box}).Text("data", "plaintext"); p != "aGk=" {
			t.Errorf("an old ciphertext opens to %q", p)
		}
		n.Must("transit/sign/web", object{"input": "aGk="})
		if got := fixture.BarrierVersion(t, n); got != 5 {
			t.Errorf("term %d", got)
		}
	}
	check()
	n.Restart()
	n.Unseal()
	check()
	c := n.Client(n.Root())
	if err := c.Sys().RotateBarrier(t.Context()); err != nil {
		t.Fatal(err)
	}
	st, err := c.Sys().BarrierStatus(t.Context())
	if err != nil || st.Term != 6 || time.Since(st.InstallTime) > time.Hour {
		t.Errorf("%+v, %v", st, err)
	}
}

func TestRotationNeedsSudo(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	weak := n.Allow("weak", "sys/rotate*", "create", "read", "update")
	strong := n.Allow("strong", "sys/rotate*", "update", "sudo")
	none := n.NewToken("default")
	apitest.WantError(t, n.Post("sys/rotate", weak, nil), 403, "permission_denied")
	apitest.WantError(t, n.Post("sys/rotate/config", weak, object{"enabled": false}), 403, "permission_denied")
	apitest.WantError(t, n.Get("sys/key-status", none), 403, "permission_denied")
	apitest.WantError(t, n.Get("sys/rotate/config", none), 403, "permission_denied")
	apitest.WantError(t, n.Post("sys/rotate", "", nil), 403, "invalid_token")
	if got := fixture.BarrierVersion(t, n); got != 1 {
		t.Errorf("a refused rotation had an effect: term %d", got)
	}
	if r := apitest.WantStatus(t, n.Get("sys/rotate/config", weak), 200); r.At("data", "enabled") != true ||
		apitest.Number(t, r, "data", "max_operations") != 1<<32 || apitest.Number(t, r, "data", "interval") != 90*24*3600 {
		t.Errorf("the defaults: %s", r)
	}
	apitest.WantStatus(t, n.Post("sys/rotate", strong, nil), 204)
	apitest.WantStatus(t, n.Post("sys/rotate/config", strong, object{"interval": "48h", "max_operations": "5000"}), 204)
	if r := n.Get("sys/rotate/config", weak); apitest.Number(t, r, "data", "max_operations") != 5000 || apitest.Number(t, r, "data", "interval") != 48*3600 {
		t.Errorf("as set: %s", r)
	}
	for _, bad := range []object{{"interval": "1h"}, {"interval": -1}, {"max_operations": 999}, {"max_operations": 0}, {"enabled": "perhaps"}} {
		apitest.WantError(t, n.Post("sys/rotate/config", strong, bad), 400, "bad_request")
	}
	kinds := map[string]int{}
	for _, r := range fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "sys/rotate" }) {
		kinds[fmt.Sprint(r.Type, " ", r.Outcome, " ", r.Fields["term"])]++
	}
	for _, want := range []string{"intent  2", "outcome ok 2", "request refused "} {
		if kinds[want] != 1 {
			t.Errorf("records of sys/rotate: %v, wanted one %q", kinds, want)
		}
	}
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	for _, path := range []string{"sys/rotate", "sys/rotate/config"} {
		apitest.WantError(t, n.Post(path, n.Root(), nil), 503, "sealed")
	}
	apitest.WantError(t, n.Get("sys/key-status", n.Root()), 503, "sealed")
	n.Unseal()
}

// The barrier key rotates automatically at max_operations, without waiting for the periodic check.
func TestBarrierRotatesByUse(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	c := n.Client(n.Root())
	if err := c.Sys().ConfigureRotation(t.Context(), wire.RotationRequest{MaxOperations: wire.IntOf(1000)}); err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	var failed error
	for w := range 8 {
		wg.Go(func() {
			for i := range 140 {
				r, err := n.Send("POST", "sys/policies/acl/p", n.Root(), object{"policy": fmt.Sprintf(`path "a/%d-%d" { capabilities = ["read"] }`, w, i)})
				if err == nil && r.Status != 204 {
					err = &fixture.Refusal{Reply: r}
				}
				mu.Lock()
				failed = errors.Join(failed, err)
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if failed != nil {
		t.Fatal(failed)
	}
	poll.Eventually(t, "the term rotates", func() bool { return fixture.BarrierVersion(t, n) == 2 })
	var auto []audit.Parsed
	poll.Eventually(t, "the outcome is recorded", func() bool {
		auto = fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "sys/rotate" })
		return len(auto) >= 2
	})
	if len(auto) != 2 || auto[0].DisplayName != "auto-rotate" || auto[0].Type != audit.TypeIntent || auto[1].Outcome != "ok" {
		t.Errorf("the records of it: %+v", auto)
	}
	n.Restart()
	n.Unseal()
	if got := fixture.BarrierVersion(t, n); got != 2 {
		t.Errorf("term %d after a restart", got)
	}
}
