package certauthtest

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestOverloadIsNotADeniedLoginOrRenewal(t *testing.T) {
	f := newFixture(t)
	f.role("web", f.ca.PEM())
	chain := f.ca.Client(t, "Web").Chain()
	token, _ := f.want("", "web", chain)

	c := kmstest.WithoutCPU(f.Begin("POST", "auth/mtls/login", "127.0.0.1"))
	c.Certificates = chain
	_, _, err := f.CertAuth.Login(t.Context(), c, wire.CertLoginRequest{})
	f.WantOverloaded(c, err)

	c = kmstest.WithoutCPU(f.Call(token, "POST", "auth/token/renew-self"))
	c.Certificates = chain
	_, err = f.Auth.RenewToken(t.Context(), c, auth.TokenRef{Self: true}, 0)
	f.WantOverloaded(c, err)
}
