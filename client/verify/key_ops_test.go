package verify_test

import (
	"net/http"
	"testing"
)

func TestKeyWithEmptyKeyOpsVerifies(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		s := newSigner()
		i.answer("jwks.json", respond(http.StatusOK, `{"keys":[{"key_ops":[],`+string(s.jwk()[1:])+`]}`))
		_ = want(t, i.verifier(), s.token(), nil)
	})
}
