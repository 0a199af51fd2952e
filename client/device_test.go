package client

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
)

func TestCallGivesUpIfNoNodeHasTheDevice(t *testing.T) {
	t.Parallel()
	first := serve(t, refuse(503, wire.DeviceUnavailable))
	second := serve(t, refuse(503, wire.DeviceUnavailable))
	c, _ := connect(t, Config{}, first, second)

	if err := doRead(c); !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v, want ErrUnavailable", err)
	}
	if diff := cmp.Diff([]int{deviceAttempts, deviceAttempts}, counts(first, second)); diff != "" {
		t.Errorf("requests for each node (-want +got):\n%s", diff)
	}
}

func TestSignerKnowsWhichVersionsAreInADevice(t *testing.T) {
	t.Parallel()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(private.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))

	c, _ := connect(t, Config{}, serve(t, both))
	key := wire.KeyData{Keys: wire.KeyVersions{"1": {PublicKey: public}, "2": {PublicKey: public, Device: "hsm"}}}
	var got []bool
	for _, signer := range c.Transit("").Signers(key) {
		got = append(got, signer.inDevice)
	}

	if diff := cmp.Diff([]bool{false, true}, got); diff != "" {
		t.Errorf("versions in a device (-want +got):\n%s", diff)
	}
}

func TestCallsForADeviceKeyAreNotCombined(t *testing.T) {
	gated(t, Config{}, func(t *testing.T, g *gate) {
		const callers = 12
		sign := g.signer(func(s *Signer) { s.inDevice = true })
		calls := g.start(context.Background(), sign, numbered(callers)...)

		requests := g.sent()
		if len(requests) != callers {
			t.Fatalf("got %d requests, want one for each of the %d calls", len(requests), callers)
		}
		for _, request := range requests {
			request.succeed()
		}
		wantOwnResults(calls...)
	})
}
