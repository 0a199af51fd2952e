package kubeauth_test

import (
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestOverloadIsNotADeniedLoginOrRenewal(t *testing.T) {
	f := newFixture(t)
	f.must(f.writeConfig(nil))
	token := f.login(jwt(nil))
	f.must(f.writeConfig(object{"pem_keys": []string{mockissuer.StartPlain(t).PublicKey()}}))

	c := kmstest.WithoutCPU(f.begin())
	_, err := f.loginOn(c, "web", jwt(nil))
	f.WantOverloaded(c, err)

	c = kmstest.WithoutCPU(f.Call(token, "POST", "auth/token/renew-self"))
	_, err = f.Auth.RenewToken(t.Context(), c, auth.TokenRef{Self: true}, 0)
	f.WantOverloaded(c, err)
}
