package client_test

import (
	"context"
	"errors"
	"log"
	"os"
	"testing"

	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/daemon"
)

// TestMain starts the node that the examples find through the environment.
func TestMain(m *testing.M) {
	if err := daemon.ExportBinary(); err != nil {
		log.Fatal(err)
	}
	node, err := signettest.New()
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	if err := prepareExamples(context.Background(), node); err != nil {
		log.Panic(err)
	}
	m.Run()
}

func prepareExamples(ctx context.Context, node *signettest.Node) error {
	keyTypes := map[string]string{"release": wire.KeyECDSAP256, "orders": wire.KeyAES256GCM}
	for name, keyType := range keyTypes {
		if _, err := node.Client.Transit("").CreateKey(ctx, name, wire.KeyCreateRequest{Type: keyType}); err != nil {
			return err
		}
	}

	issuer := wire.IssuerRequest{Issuer: wire.StringOf("https://shop.example")}
	if _, err := node.Client.JWT().WriteIssuer(ctx, "shop", issuer); err != nil {
		return err
	}
	_, err := node.Client.JWT().WriteProfile(ctx, "shop", "access", wire.Profile{
		Audience: []string{"api://orders"},
		Scopes:   []string{"orders:read"},
		Claims:   wire.ProfileClaims{Allowed: []string{"role"}},
	})

	return errors.Join(err, os.Setenv("SIGNET_ADDR", node.Address), os.Setenv("SIGNET_TOKEN", node.RootToken.Reveal()))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
