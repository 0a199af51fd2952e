package client

import (
	"net/http"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestIntrospectDoesNotCallABoundTokenActive(t *testing.T) {
	t.Parallel()
	bound := reply(http.StatusOK, `{"active":true,"token_type":"DPoP","sub":"ann","cnf":{"jkt":"k"}}`)
	c, _ := connect(t, Config{}, serve(t, bound, bound))
	got, err := c.JWT().Introspect(t.Context(), "acme", wire.SecretOf("a.b.c"))
	if err != nil || got.Active || got.Subject != "" || got.TokenType != wire.TokenTypeDPoP || string(got.Claims) != `{"active":false}` {
		t.Errorf("Introspect: %+v, %v", got, err)
	}
	if got, err = c.JWT().IntrospectBound(t.Context(), "acme", wire.SecretOf("a.b.c")); err != nil || !got.Active || got.Subject != "ann" {
		t.Errorf("IntrospectBound: %+v, %v", got, err)
	}
}
