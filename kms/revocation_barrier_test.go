package kms

import (
	"errors"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// barriersPassed counts the revocation barriers that a node has waited for.
func barriersPassed(t *testing.T, s *Service) uint64 {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(s.clusterCollectors()...)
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
	n := newNode(t)
	n.issuer("suspended", "", `{}`)
	n.issuer("leaked", "", `{}`)
	leaked := n.signingVersion("leaked")
	ref, suspend := KeyRef{Mount: "transit", Name: "web"}, StateRequest{Version: 1, State: "suspended"}
	if _, err := n.CreateKey(t.Context(), n.rootCall("x"), ref, CreateKeyRequest{}); err != nil {
		t.Fatal(err)
	}
	verbs := map[string]func(c *Call) (any, error){
		"key":    func(c *Call) (any, error) { return n.SetKeyState(t.Context(), c, ref, suspend) },
		"issuer": func(c *Call) (any, error) { return n.SetIssuerState(t.Context(), c, "suspended", suspend) },
		"compromise": func(c *Call) (any, error) {
			return n.CompromiseVersion(t.Context(), c, "leaked", CompromiseRequest{KID: leaked.KID})
		},
	}
	for name, verb := range verbs {
		for _, want := range []error{nil, ErrBadTransition} {
			before := barriersPassed(t, n.Service)
			if _, err := verb(n.rootCall("x")); !errors.Is(err, want) {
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
	n := newNode(t)
	roleID, ttl := n.role("r", AppRoleChange{}), time.Hour
	for _, byAccessor := range []bool{false, true} {
		secret, info := n.secretID("r", SecretIDRequest{TTL: &ttl})
		ref := SecretIDRef{Text: SecretIDFrom(secret)}
		if byAccessor {
			ref = SecretIDRef{Accessor: info.Accessor}
		}
		c := n.rootCall("x")
		ahead := *c.view.State
		ahead.Time += int64(2 * ttl)
		c.view = c.view.WithState(&ahead)
		if err := n.DestroySecretID(t.Context(), c, "r", ref); err != nil {
			t.Error(err)
		}
		if _, _, err := n.login(roleID, secret); !errors.Is(err, ErrInvalidCredentials) {
			t.Errorf("by accessor %v: login: %v", byAccessor, err)
		}
	}
}
