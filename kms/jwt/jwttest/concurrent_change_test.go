package jwttest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// beforeCommit calls do once, between the checks and the commit of the next write of an operation. The
// node's locks are held then, so do stands for a write through another node.
func beforeCommit(n *kmstest.Node, operation string, do func()) {
	var once sync.Once
	n.Core.Audit.Observe(func(r *audit.Record) {
		if r.Type == audit.TypeIntent && r.Operation == operation {
			once.Do(do)
		}
	})
}

func TestProfileUpdateKeepsAConcurrentChange(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	update := func() (wire.ProfileData, error) {
		return n.JWT.UpdateProfile(t.Context(), n.RootCall("jwt/issuers/acme/profiles/access"), "acme", "access", []byte(`{"ttl":60}`), nil)
	}
	beforeCommit(n, "jwt/profiles/write", func() { n.Profile("acme", "access", `{"audience":["api://orders"]}`) })
	if _, err := update(); !errs.IsStale(err) {
		t.Fatalf("an update of an outdated profile: %v", err)
	}
	if d, err := update(); err != nil || d.Profile.TTL.Value != time.Minute || !slices.Equal(d.Profile.Audience, []string{"api://orders"}) {
		t.Errorf("%+v, %v", d.Profile, err)
	}
}

// The scheduler decides on an older state than the one that its rotation changes.
func TestAutomaticRotationMustStillBeDue(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	for _, period := range []time.Duration{0, 24 * time.Hour} {
		req := wire.IssuerRequest{Rotation: wire.IssuerRotation{Period: wire.DurationOf(period)}}
		if _, err := n.JWT.WriteIssuer(t.Context(), n.RootCall("jwt/issuers/acme"), "acme", req); err != nil {
			t.Fatal(err)
		}
		if d, err := n.JWT.RotateFrom(t.Context(), n.RootCall("jwt/rotate/acme"), "acme", 1, nil); err != nil || d.PendingVersion != 0 {
			t.Errorf("with a period of %s: %+v, %v", period, d, err)
		}
	}
}
