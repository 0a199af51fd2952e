package kms

import (
	"errors"
	"sync"
	"testing"
	"time"
)

// A request without sudo does not shorten a grace period that is lengthened at the same time.
func TestALongerGracePeriodIsNotUndone(t *testing.T) {
	n := newNode(t)
	const path = "transit/config/keys"
	if err := n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", `path "transit/*" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	for round := range time.Duration(50) {
		present := DefaultGrace + round*time.Hour
		longer := present + time.Hour
		var wg sync.WaitGroup
		for c, grace := range map[*Call]time.Duration{n.rootCall(path): longer, n.call(token, "POST", path): present} {
			wg.Go(func() {
				if _, err := n.ConfigKeys(t.Context(), c, "transit", KeysConfigRequest{Grace: &grace}); err != nil && !errors.Is(err, ErrPermissionDenied) {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if got, err := n.KeysConfig(n.rootCall(path), "transit"); err != nil || got != longer {
			t.Fatalf("the grace period is %s, want %s: %v", got, longer, err)
		}
	}
}
