package provenance_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/provenance"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
)

func TestALongSearchGoesOnByItsID(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	req := wire.JWTStatusRequest{Token: wire.SecretOf(n.MustIssue("acme", "ann"))}
	ask := func() wire.JWTStatus {
		s, err := n.Provenance.Status(t.Context(), n.RootCall("jwt/status/acme"), "acme", req)
		n.Succeeds(err)
		return s
	}
	release := n.Provenance.Occupy()
	s := ask()
	if s.Done || s.Origin != "" || s.Progress == nil || s.State != wire.JWTStateActive {
		t.Fatalf("while it waits: %+v", s)
	}
	release()
	for req.ID = s.ID; !s.Done; {
		s = ask()
	}
	if s.Origin != wire.JWTOriginIssued || s.Progress != nil {
		t.Errorf("%+v", s)
	}
}

func TestJobsAreBounded(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Provenance.Occupy()
	for i := range provenance.MaxJobs + 1 {
		if room := n.Provenance.Enqueue(fmt.Sprint(i)); room != (i < provenance.MaxJobs) {
			t.Fatalf("job %d: room is %t", i, room)
		}
	}
}

// The index is not covered by the tree, so the second pass must find an issuance by itself.
func TestVerifyingFindsWhatTheIndexHides(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	batch, err := n.JWT.Sign(n.RootCall("jwt/sign/acme/access"), "acme", "access", slices.Repeat([]jwt.SignRequest{kmstest.Subject("ann")}, 150), nil, true)
	n.Succeeds(err)
	for _, token := range []string{n.MustIssue("acme", "ann"), string(batch[149].Token)} {
		kinds, err := n.Provenance.VerifyOnly(t.Context(), n.Core.Hash(gate.HashToken, n.Core.Replica.View().Issuer("acme").UUID, []byte(token)))
		if err != nil || !slices.Equal(kinds, []string{"issued tree"}) {
			t.Errorf("%q, %v", kinds, err)
		}
	}
}
