package node_test

import (
	"errors"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/transit"
)

// signingVersion returns the version that signs for an issuer.
func signingVersion(n *kmstest.Node, issuer string) *stored.KeyVersion {
	v, mount := n.Core.Replica.View(), n.MountUUID()
	return v.Version(mount, issuer, v.Key(mount, issuer).SignerNumber())
}

// barriersPassed counts the revocation barriers that a node has waited for.
func barriersPassed(t *testing.T, s *kms.Service) uint64 {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(s.Core.Proposer.Collectors()...)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == "signet_barrier_seconds" {
			return family.Metric[0].GetHistogram().GetSampleCount()
		}
	}
	t.Fatal("no metric of the revocation barrier")
	return 0
}

// Scripts take "it is so already" for "done", so that answer waits for all nodes too.
func TestAlreadyOutOfUseIsToldWhenItIsSoEverywhere(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("suspended", "", `{}`)
	n.Issuer("leaked", "", `{}`)
	leaked := signingVersion(n, "leaked")
	ref, suspend := transit.KeyRef{Mount: "transit", Name: "web"}, wire.VersionStateRequest{Version: wire.IntOf(1), State: wire.StringOf("suspended")}
	if _, err := n.Transit.CreateKey(t.Context(), n.RootCall("x"), ref, wire.KeyCreateRequest{}); err != nil {
		t.Fatal(err)
	}
	verbs := map[string]func(c *node.Call) (any, error){
		"key":    func(c *node.Call) (any, error) { return n.Transit.SetKeyState(t.Context(), c, ref, suspend) },
		"issuer": func(c *node.Call) (any, error) { return n.JWT.SetIssuerState(t.Context(), c, "suspended", suspend) },
		"compromise": func(c *node.Call) (any, error) {
			return n.JWT.CompromiseVersion(t.Context(), c, "leaked", wire.CompromiseRequest{KID: wire.StringOf(leaked.KID)})
		},
	}
	for name, verb := range verbs {
		for _, want := range []error{nil, errs.BadTransition} {
			before := barriersPassed(t, n.Service)
			if _, err := verb(n.RootCall("x")); !errors.Is(err, want) {
				t.Fatalf("%s: %v, want %v", name, err, want)
			}
			if barriersPassed(t, n.Service) == before {
				t.Errorf("%s: answered %v without the revocation barrier", name, want)
			}
		}
	}
}

// A secret id that has expired by this node's clock may still log in at another node.
func TestASecretIDThatExpiredHereAloneIsDestroyed(t *testing.T) {
	n := kmstest.NewNode(t)
	roleID, ttl := n.Role("r", wire.AppRoleRequest{}), time.Hour
	for _, byAccessor := range []bool{false, true} {
		secret, info := n.SecretID("r", auth.SecretIDRequest{TTL: &ttl})
		ref := auth.SecretIDRef{Text: credential.SecretIDFrom(secret)}
		if byAccessor {
			ref = auth.SecretIDRef{Accessor: info.Accessor}
		}
		c := n.RootCall("x")
		ahead := *c.View.State
		ahead.Time += int64(2 * ttl)
		c.View = c.View.WithState(&ahead)
		if err := n.Auth.DestroySecretID(t.Context(), c, "r", ref); err != nil {
			t.Error(err)
		}
		if _, _, err := n.Login(roleID, secret); !errors.Is(err, errs.InvalidCredentials) {
			t.Errorf("by accessor %v: login: %v", byAccessor, err)
		}
	}
}
