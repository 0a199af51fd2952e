package client

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
)

// Every attempt has a proof of its own for the issuer's URL, with the latest nonce.
func TestProofsFollowTheServersNonce(t *testing.T) {
	t.Parallel()
	key, err := dpop.GenerateProver()
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var nonces, proofs []string
	step := func(endpoint, token, nonce string, then http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			p, err := dpop.Parse(dpop.Request{Proofs: r.Header[dpop.Header], Method: r.Method, URL: "https://id.example/" + endpoint, AccessToken: token})
			if err != nil || slices.Contains(proofs, r.Header.Get(dpop.Header)) || token != "" && r.Header.Get("Authorization") != "DPoP "+token {
				t.Errorf("request %d: %v", len(proofs), err)
				return
			}
			nonces, proofs = append(nonces, p.Nonce), append(proofs, r.Header.Get(dpop.Header))
			w.Header().Set(dpop.NonceHeader, nonce)
			then(w, r)
		}
	}
	stale := refuseOAuth(http.StatusBadRequest, "use_dpop_nonce", wire.UseDPoPNonce)
	challenge := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("WWW-Authenticate", `DPoP realm="acme", error="use_dpop_nonce", error_description="words"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
	s := serve(t, step("token", "", "1", stale), step("token", "", "", reply(http.StatusOK, tokensBody)),
		step("userinfo", "a.b.c", "2", challenge), step("userinfo", "a.b.c", "", reply(http.StatusOK, `{"sub":"ann"}`)),
		step("token", "", "3", stale), step("token", "", "4", stale))
	c, _ := connect(t, Config{}, s)
	ctx, e := context.Background(), c.JWT().TokenEndpoint("acme", "shop", Secret{}).WithDPoP(key, "https://id.example/")

	got, err := e.ExchangeCode(ctx, wire.SecretOf("sgc.x"), "https://shop.example/cb", wire.SecretOf("v"))
	if err != nil {
		t.Fatal(err)
	}
	if user, err := e.UserInfo(ctx, got.AccessToken); err != nil || user.Subject != "ann" {
		t.Errorf("UserInfo: %+v, %v", user, err)
	}
	if _, err := e.Refresh(ctx, got.RefreshToken, TokenOptions{}); !wantsNonce(err) {
		t.Errorf("a server that takes no nonce: %v", err)
	}
	if _, err := e.WithDPoP(nil, "https://id.example").Refresh(ctx, got.RefreshToken, TokenOptions{}); !errors.Is(err, errNoProof) || errors.Is(err, ErrUnavailable) {
		t.Errorf("without a key: %v", err)
	}
	if _, err := e.UserInfo(ctx, wire.SecretOf("a\nb")); err == nil {
		t.Error("a token with a line break was sent")
	}
	mu.Lock()
	defer mu.Unlock()
	if want := []string{"", "1", "1", "2", "2", "3"}; !slices.Equal(nonces, want) {
		t.Errorf("the proofs have the nonces %q, want %q", nonces, want)
	}
}
