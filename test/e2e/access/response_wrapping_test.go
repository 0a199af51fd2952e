//go:build slow

package access_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestOneUnwrapAcrossNodesAndKills(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 2, apitest.Durability("os"))
	wrap := func(n *apitest.Node) (token string) {
		c.Eventually("a response is wrapped", func() bool {
			token = n.Do("POST", "sys/wrapping/wrap", n.Root(), object{"a": "b"}, fixture.WrapTTLHeader, "1h").Text("wrap_info", "token")
			return token != ""
		})
		return token
	}
	var used string
	for i := range 6 {
		used = wrap(c.Nodes[i%2])
		apitest.WantStatus(t, c.Nodes[1-i%2].DoRetrying("GET", "sys/wrapping/lookup", used, nil), 200)
		var wg sync.WaitGroup
		var won, unknown atomic.Int32
		for j := range 6 {
			wg.Go(func() {
				switch r := c.Nodes[j%2].DoRetrying("POST", "sys/wrapping/unwrap", used, nil); {
				case r.Text("data", "a") == "b":
					won.Add(1)
				case r.Code() == "outcome_unknown":
					unknown.Add(1)
				case r.Code() != "token_not_found":
					t.Errorf("a losing unwrap: %s", r)
				}
			})
		}
		if wg.Wait(); won.Load() > 1 || won.Load()+unknown.Load() == 0 {
			t.Errorf("%d unwraps succeeded", won.Load())
		}
	}
	fixture.AwaitAlarm(t, "raised wrapping_reuse", c.Nodes...)
	waiting := wrap(c.Nodes[0])
	for _, n := range c.Nodes {
		n.Kill()
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	for _, n := range c.Nodes {
		c.Unseal(n)
	}
	c.Settle()
	apitest.WantError(t, c.Nodes[0].DoRetrying("POST", "sys/wrapping/unwrap", used, nil), 400, "token_not_found")
	apitest.WantStatus(t, c.Nodes[1].DoRetrying("POST", "sys/wrapping/unwrap", waiting, nil), 200)
}

func TestWrappingWithTheSDK(t *testing.T) {
	t.Parallel()
	n := apitest.Dev(t)
	ctx, root, machine := t.Context(), n.Client(n.Root()), n.Client("")
	if _, err := client.Wrap(ctx, time.Minute, func(ctx context.Context) error {
		return root.AppRole().WriteRole(ctx, "web", wire.AppRoleRequest{})
	}); !errors.Is(err, client.ErrNothingWrapped) {
		t.Errorf("a write without a response: %v", err)
	}
	roleID, err := root.AppRole().RoleID(ctx, "web")
	apitest.NoError(t, err)
	info, err := client.Wrap(ctx, time.Minute, func(ctx context.Context) error {
		if made, err := root.AppRole().CreateSecretID(ctx, "web", wire.SecretIDRequest{}); !errors.Is(err, client.ErrWrapped) || !made.SecretID.IsZero() {
			t.Errorf("the wrapped call: %v", err)
		}
		_, err := root.AppRole().CreateSecretID(ctx, "web", wire.SecretIDRequest{})
		return err
	})
	apitest.NoError(t, err)
	if accessors, err := root.AppRole().ListSecretIDs(ctx, "web"); err != nil || len(accessors) != 1 || accessors[0] != info.WrappedAccessor {
		t.Errorf("secret ids: %v, %v", accessors, err)
	}
	info, err = root.Wrapping().Rewrap(ctx, info.Token)
	apitest.NoError(t, err)
	if auth, err := machine.AppRole().LoginWrapped(ctx, roleID, info.Token); err != nil || auth.ClientToken.IsZero() {
		t.Errorf("login: %v", err)
	}
	if _, err := machine.AppRole().LoginWrapped(ctx, roleID, info.Token); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("a second login: %v", err)
	}

	forged, err := root.Wrapping().Wrap(ctx, time.Minute, object{"secret_id": "mine"})
	apitest.NoError(t, err)
	if _, err := machine.AppRole().LoginWrapped(ctx, roleID, forged.Token); !errors.Is(err, client.ErrCreationPath) {
		t.Errorf("a replaced token: %v", err)
	}
	var data map[string]string
	if auth, err := machine.Wrapping().Unwrap(ctx, forged.Token, &data); err != nil || auth != nil || data["secret_id"] != "mine" {
		t.Errorf("unwrap: %v, %v", data, err)
	}

	n.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	batch := n.Do("POST", "transit/encrypt/box", n.Root(), object{"batch_input": []object{{"plaintext": "aGk="}, {"plaintext": "?"}}}, fixture.WrapTTLHeader, "60")
	var results map[string][]any
	if _, err := machine.Wrapping().Unwrap(ctx, wire.SecretOf(batch.Text("wrap_info", "token")), &results); err != nil || len(results["batch_results"]) != 2 {
		t.Errorf("a batch with a failed item: %v, %v", results, err)
	}
}
