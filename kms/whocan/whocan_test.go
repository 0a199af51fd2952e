package whocan_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

const (
	path    = "sys/policies/access"
	signWeb = `path "transit/sign/web" { capabilities = ["update"] }`
)

func whoCan(n *kmstest.Node, key string) wire.AccessData {
	n.T.Helper()
	out, err := n.WhoCan.Lookup(n.T.Context(), n.RootCall(path), wire.AccessRequest{Key: key})
	n.Succeeds(err)
	return out
}

func writeRole(n *kmstest.Node, name, body string) (roleID string) {
	var req wire.AppRoleRequest
	n.Succeeds(json.Unmarshal([]byte(body), &req))
	return n.Role(name, req)
}

func TestRejections(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	n.Succeeds(n.Delete(n.Deletable("gone"), nil))
	n.Issuer("acme", "ES256", `{}`)
	for req, want := range map[wire.AccessRequest]error{
		{}:                                 errs.BadRequest,
		{Key: "web", Issuer: "acme"}:       errs.BadRequest,
		{Key: "web", Profile: "access"}:    errs.BadRequest,
		{Issuer: "acme", Mount: "transit"}: errs.BadRequest,
		{Key: n.Root}:                      errs.NotFound,
		{Issuer: n.Root}:                   errs.NotFound,
		{Issuer: "acme", Profile: n.Root}:  errs.NotFound,
		{Key: "web", Mount: n.Root}:        errs.NoMount,
		{Key: "acme"}:                      errs.KeyBound,
		{Key: "gone"}:                      errs.KeyDeleted,
		{Key: "transit/web"}:               nil,
		{Key: "web", Mount: "/transit/"}:   nil,
	} {
		_, err := n.WhoCan.Lookup(t.Context(), n.RootCall(path), req)
		if !errors.Is(err, want) || strings.Contains(fmt.Sprint(err), n.Root) {
			t.Errorf("%+v: got %v, want %v", req, err, want)
		}
	}
	if strings.Contains(string(n.AuditLog()), n.Root) {
		t.Error("the audit log contains the token")
	}
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})
	for capability, want := range map[string]error{"read": errs.PermissionDenied, "sudo": errs.NotFound} {
		n.Grant(`path "sys/policies/*" { capabilities = ["update", "` + capability + `"] }`)
		_, err := n.WhoCan.Lookup(t.Context(), n.Call(token, "POST", path), wire.AccessRequest{Key: "none"})
		if !errors.Is(err, want) {
			t.Errorf("with %s: got %v, want %v", capability, err, want)
		}
	}
}

func TestOnlyLiveTokensCount(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	n.Grant(signWeb)
	n.Application("shop", wire.ApplicationRequest{})
	for name, body := range map[string]string{"brief": `"token_ttl":"1h"`, "shop": `"token_ttl":"9h","application":"shop"`} {
		id := writeRole(n, name, `{"token_policies":"p",`+body+`}`)
		secret, _ := n.SecretID(name, approle.SecretIDRequest{})
		_, _, err := n.Login(id, secret)
		n.Succeeds(err)
	}
	expect := func(tokens int, blocked bool) {
		t.Helper()
		got := whoCan(n, "web")
		if got.Tokens.Total != tokens || got.Tokens.Root != 1 || got.Roles[1].Blocked != blocked || got.Applications[0].Blocked != blocked {
			t.Errorf("want %d tokens: %+v", tokens, got)
		}
	}
	expect(3, false)
	n.AdvanceTime(time.Hour + time.Second)
	expect(2, false)
	n.Block("shop", true)
	expect(1, true)
}

func TestIncompleteResultsSayWhy(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	n.Key("box", "aes256-gcm96")
	n.Grant(signWeb)
	expect := func(got wire.AccessData, word string) {
		t.Helper()
		if got.Incomplete != (word != "") || !strings.Contains(strings.Join(got.Caveats, "\n"), word) {
			t.Errorf("want a caveat with %q: %+v", word, got)
		}
	}
	n.Issuer("acme", "ES256", `{}`)
	expect(whoCan(n, "box"), "")
	n.Profile("acme", "hidden", `{"encrypt":{"transit_key":"box","alg":"dir","enc":"A256GCM"}}`)
	expect(whoCan(n, "box"), "acme")

	writeRole(n, "a", `{"token_policies":"p"}`)
	n.WhoCan.LimitEntries(1)
	expect(whoCan(n, "web"), "")
	writeRole(n, "b", `{"token_policies":"p","token_type":"batch"}`)
	expect(whoCan(n, "web"), "batch")
	expect(whoCan(n, "web"), "2 roles")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	got, err := n.WhoCan.Lookup(ctx, n.RootCall(path), wire.AccessRequest{Key: "web"})
	n.Succeeds(err)
	expect(got, "time")
}

// BenchmarkLookup has 10,000 keys, each with its own policy, role, and token. A lookup doesn't read the
// audit log, so the number of records doesn't matter.
func BenchmarkLookup(b *testing.B) {
	const keys, writers = 10_000, 50
	n := kmstest.NewNode(b)
	var wg sync.WaitGroup
	for first := range writers {
		wg.Go(func() {
			for i := first; i < keys; i += writers {
				name := fmt.Sprint("key-", i)
				n.Key(name, "ed25519")
				text := strings.ReplaceAll(signWeb+"\n"+`path "transit/keys/web" { capabilities = ["read"] }`, "web", name)
				n.Succeeds(n.Auth.WritePolicy(b.Context(), n.RootCall("sys/policies/acl/"+name), name, text))
				writeRole(n, name, `{"token_policies":"`+name+`"}`)
				n.Token(auth.TokenRequest{Policies: []string{name}})
			}
		})
	}
	wg.Wait()
	for b.Loop() {
		if got := whoCan(n, "key-1234"); len(got.Roles) != 1 || got.Tokens.Total != 2 {
			b.Fatalf("%+v", got)
		}
	}
}
