package nodetest

import (
	"context"
	"errors"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Every write to a record waits for that record's lock. Below cluster feature level 2, nothing else
// stops concurrent writes on one node from undoing each other.
func TestWritesWaitForRecordLock(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, op := range []struct {
		name, lock string
		do         func(ctx context.Context, c *node.Call) error
	}{
		{"write AppRole role", "auth/approle/role/r", func(ctx context.Context, c *node.Call) error {
			return n.AppRole.WriteRole(ctx, c, "r", wire.AppRoleRequest{})
		}},
		{"clear AppRole role", "auth/approle/role/r", func(ctx context.Context, c *node.Call) error {
			return n.AppRole.ClearSetting(ctx, c, "r", "token_ttl")
		}},
		{"delete AppRole role", "auth/approle/role/r", func(ctx context.Context, c *node.Call) error { return n.AppRole.DeleteRole(ctx, c, "r") }},
		{"write token role", "auth/token/roles/r", func(ctx context.Context, c *node.Call) error {
			return n.Auth.WriteTokenRole(ctx, c, "r", wire.TokenRoleRequest{})
		}},
		{"delete token role", "auth/token/roles/r", func(ctx context.Context, c *node.Call) error { return n.Auth.DeleteTokenRole(ctx, c, "r") }},
		{"write application", "identity/applications/a", func(ctx context.Context, c *node.Call) error {
			return n.Auth.WriteApplication(ctx, c, "a", wire.ApplicationRequest{})
		}},
		{"delete application", "identity/applications/a", func(ctx context.Context, c *node.Call) error { return n.Auth.DeleteApplication(ctx, c, "a") }},
		{"rotation", "sys/rotate/config", func(ctx context.Context, c *node.Call) error {
			return n.Sealing.ConfigRotation(ctx, c, wire.RotationRequest{MaxOperations: wire.IntOf(5000)})
		}},
		{"autopilot", "sys/storage/raft/autopilot/configuration", func(ctx context.Context, c *node.Call) error {
			return n.Members.ConfigAutopilot(ctx, c, wire.AutopilotConfigRequest{MinQuorum: wire.IntOf(3)})
		}},
	} {
		unlock, err := n.Core.LockToWrite(t.Context(), n.RootCall(op.lock), op.name, op.lock, policy.Update)
		if err != nil {
			t.Fatal(err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := op.do(ended, n.RootCall(op.lock)); !errors.Is(err, errs.Busy) {
			t.Errorf("%s while the record is locked: %v", op.name, err)
		}
		unlock()
		if err := op.do(t.Context(), n.RootCall(op.lock)); err != nil {
			t.Errorf("%s afterwards: %v", op.name, err)
		}
	}
}

// Unauthorized callers must not delay authorized ones by queueing for a lock.
func TestUnauthorizedWriteDoesNotQueueForLock(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"default"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{n.MountUUID() + "/web", "auth/token/roles/ci", "sys/quotas"} {
		unlock, err := n.Core.LockToWrite(t.Context(), n.RootCall(id), "lock", id, policy.Update)
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
	}
	ctx, cancel := context.WithTimeout(t.Context(), poll.Timeout)
	defer cancel()
	_, rotate := n.Transit.RotateKey(ctx, n.Call(token.Reveal(), "POST", "transit/keys/web/rotate"), ref)
	role := n.Auth.WriteTokenRole(ctx, n.Call(token.Reveal(), "POST", "auth/token/roles/ci"), "ci", wire.TokenRoleRequest{})
	quota := n.Quota.Write(ctx, n.Call(token.Reveal(), "POST", "sys/quotas/rate-limit/q"), "q", wire.QuotaRequest{})
	for name, err := range map[string]error{"rotate": rotate, "role": role, "quota": quota} {
		if !errors.Is(err, errs.PermissionDenied) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
