package jwttest

import (
	"reflect"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

func propose(n *kmstest.Node, cmd state.Command) error {
	_, err := n.Core.Proposer.Propose(n.T.Context(), random.ProposalID(), cmd)
	return err
}

func TestAutomaticRotationYieldsToAChangeOfThePeriod(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	stopped := make(chan error, 1)
	beforeCommit(n, "jwt/rotate", func() { stopped <- propose(n, &issuerstate.ConfigIssuer{Name: "acme", Period: new(int64(0))}) })
	n.Succeeds(propose(n, &issuerstate.ConfigIssuer{Name: "acme", Period: new(int64(time.Hour / time.Second))}))
	n.AdvanceTime(time.Hour)
	// The node's own scheduler may come first. The issuer's lock makes this call wait for it.
	if _, err := n.JWT.RotateFrom(t.Context(), n.RootCall("jwt/rotate/acme"), "acme", 1, nil); err != nil && !errs.IsStale(err) {
		t.Fatal(err)
	}
	n.Succeeds(<-stopped)
	if v := n.Latest("acme"); v.Number != 1 {
		t.Errorf("version %d was published after automatic rotation was turned off", v.Number)
	}
}

func TestCancelErasesOnlyTheVersionInItsRecord(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.StartRotation("acme")
	beforeCommit(n, "jwt/rotation/cancel", func() {
		n.Succeeds(propose(n, &issuerstate.CancelRotation{Issuer: "acme"}))
		n.StartRotation("acme")
	})
	if d, err := n.JWT.CancelRotation(t.Context(), n.RootCall("jwt/rotation/acme/cancel"), "acme"); err == nil {
		t.Errorf("another rotation was cancelled: %+v", d)
	}
}

// A member at feature level 6 stops at an unknown field.
func TestRotationBasisReachesNoMemberOfLevel6(t *testing.T) {
	t.Parallel()
	for c, want := range map[state.Command]state.Command{
		&issuerstate.RotateIssuer{Issuer: "acme", Basis: stored.BasedOn(new(1))}: &issuerstate.RotateIssuer{Issuer: "acme"},
		&issuerstate.CancelRotation{Issuer: "acme", Number: 2}:                   &issuerstate.CancelRotation{Issuer: "acme"},
	} {
		if got := state.At(c, 6); !reflect.DeepEqual(got, want) || state.LevelOf(c) != 7 {
			t.Errorf("%T needs level %d, and is %+v at level 6", c, state.LevelOf(c), got)
		}
	}
}
