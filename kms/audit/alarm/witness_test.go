package alarm_test

import (
	"crypto/ed25519"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"filippo.io/torchwood"

	"github.com/signet-kms/signet/audit/witness"
)

func TestASilentWitness(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	n := watch(t)
	signer, err := torchwood.NewCosignatureSigner("w.test", ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	n.Succeeds(err)
	w, err := witness.Configure("w", witness.Settings{URL: server.URL, Key: signer.Verifier().String()})
	n.Succeeds(err)
	n.Witnesses = []witness.Witness{w}
	n.Restart()
	tree, err := n.Checkpoints.Checkpoint(t.Context())
	n.Succeeds(err)
	for !n.Cosign.Await(t.Context(), tree)[0].Witnesses[0].Unregistered {
	}
	n.after(time.Second)
	n.Alarms.SetMaxStall(0)
	n.after(time.Second, "raised audit_witness_silent w")
	if !strings.Contains(n.fields["reason"], "does not know this log") || n.fields["waiting_since"] == "" {
		t.Errorf("the fields are %v", n.fields)
	}
	n.Alarms.SetMaxStall(time.Hour)
	n.after(time.Second, "cleared audit_witness_silent w")
}
