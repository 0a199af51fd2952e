package jwtauthtest

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestOverloadIsNotADeniedLogin(t *testing.T) {
	m := newMethod(t)
	m.role("job", jobRole())
	body := object{"role": "job", "jwt": m.issuer.Token(nil)}

	c := kmstest.WithoutCPU(m.Begin("POST", m.path+"login", "127.0.0.1"))
	_, _, err := m.Service.Login(t.Context(), c, decode[wire.JWTLoginRequest](body))
	m.WantOverloaded(c, err)

	c = kmstest.WithoutCPU(m.RootCall(m.path + "explain"))
	_, err = m.Explain(t.Context(), c, decode[wire.ExplainLoginRequest](body))
	m.WantOverloaded(c, err)
}

func TestOverloadDoesNotWasteARedeemedCode(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	body := m.consent()

	c := m.Begin("POST", m.path+"oidc/callback", "127.0.0.1")
	m.WantToOutwaitOverload(c, func() error { return m.callbackIn(c, body).err })
}
