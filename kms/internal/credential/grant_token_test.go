package credential_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Clients hold tokens for 90 days, so these texts must open in every later build. They were computed
// with the HKDF and AES-SIV of Python's cryptography package.
const (
	goldenCode    = "sgc.96ui1uYYOfdBN7VrqiOnwPBIXTu0NAMAaetmeeTIpdljcUhC4dRrqggqospmdOlbTwAYxdidL7IW0q7vVzSSKJw7DD8xXsvcd3y_wVWbUUikGFH9Jb6eh9k1g1_0_WR5NnkSE08cK3vkkaN-O3uTwEUeSP_E_ZL2ZRQ"
	goldenRefresh = "sgr.PdmD8LwDhCZhamvwkflJHtyyg7dLyo214EyZrpZj4zJqEfZjT9-L29U7x_MjubNpfJpQ4LzNgeVcyZXkI0O47I5t7dALTUJEFOcssWDtAJmP6GHLV_jy9FbZ"
	goldenBound   = "sgc.feOY6Nydf4aFy-HRbCe1RPKQJ2_mRLGiHSjS9d_ulYlSn_m0N2rpeQt5oJJKe-WOWsjtHdo-K2H5GA6hYwZ34LKy4bcYL4VYDPeV6owvQWg4kQW_B8QvWmzfRAN7lzGlivl3pQ"
	goldenLate    = "sgr.XJiPgLCNH-4e1paAP7ZwWy-MSDRGuIrfuK9u4wdYSQjA6i7QQ-RQa7l1Thy6bHL-p3p6FekainneJvgC_E2DRKCDq6mzjcA2j6e2mwt_HsUeE-ysnBQNNNa-0bP8fFU"
	goldenIssuer  = "u-acme"
)

func goldenKey() []byte { return bytes.Repeat([]byte{1}, 32) }

func refreshToken() *credential.GrantToken {
	return &credential.GrantToken{
		Family: [16]byte([]byte("hunter2-family16")), Generation: 7, Profile: "access", Subject: "user:1", Client: "shop", Scope: "a b",
		Audience: []string{"api://a", "api://b"}, Identity: `{"sid":"s"}`,
	}
}

func sealed(t testing.TB, token *credential.GrantToken) string {
	t.Helper()
	text, err := token.Seal(stored.SecretOf(goldenKey()), goldenIssuer)
	if err != nil {
		t.Fatal(err)
	}
	return text.Reveal()
}

func opened(text string) *credential.GrantToken {
	return credential.OpenGrantToken(stored.SecretOf(goldenKey()), goldenIssuer, text)
}

func TestGoldenGrantTokens(t *testing.T) {
	t.Parallel()
	code := refreshToken()
	code.Generation, code.RedirectURI, code.Challenge = 0, "https://shop.example/cb", "challenge"
	bound, late := refreshToken(), refreshToken()
	bound.Generation, bound.Nonce, bound.KeyThumbprint = 0, "nonce", "key"
	late.KeyThumbprint, late.BoundLate = "key", true
	for want, token := range map[string]*credential.GrantToken{goldenCode: code, goldenRefresh: refreshToken(), goldenBound: bound, goldenLate: late} {
		if got := sealed(t, token); got != want || !credential.IsGrantToken(got) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		if !reflect.DeepEqual(opened(want), token) {
			t.Errorf("%s does not open to its content", want)
		}
		if hash := token.FamilyHash(); hex.EncodeToString(hash[:]) != "d301363a4f7191a0" {
			t.Errorf("family hash %x", hash)
		}
	}
}

func TestGrantTokenOpensOnlyAsItWasSealed(t *testing.T) {
	t.Parallel()
	if credential.OpenGrantToken(stored.SecretOf(goldenKey()), "u-other", goldenRefresh) != nil {
		t.Error("it opens for another issuer")
	}
	if credential.OpenGrantToken(stored.SecretOf(bytes.Repeat([]byte{2}, 32)), goldenIssuer, goldenRefresh) != nil {
		t.Error("it opens in another cluster")
	}
	long := refreshToken()
	long.Identity = strings.Repeat("x", credential.MaxGrantToken)
	altered := []string{
		"sgr." + goldenCode[4:], "sgc." + goldenRefresh[4:], "sgt." + goldenRefresh[4:], sealed(t, long),
		goldenCode + "=", goldenCode + "A", goldenCode + "\n", " " + goldenCode, goldenCode[:20] + "\r\n" + goldenCode[20:],
		strings.TrimSuffix(goldenCode, "Q") + "R", // differs only in bits that base64 does not use
	}
	for n := range goldenCode {
		altered = append(altered, goldenCode[:n], goldenCode[:n]+string(goldenCode[n]^1)+goldenCode[n+1:])
	}
	for _, text := range altered {
		if opened(text) != nil {
			t.Errorf("%.200q opens", text)
		}
	}
}

func TestLongestRefreshTokenOpensAfterItIsBound(t *testing.T) {
	t.Parallel()
	token := refreshToken()
	for token.Identity = strings.Repeat("x", 4400); len(sealed(t, token)) < credential.MaxGrantToken; {
		token.Identity += "x"
	}
	if token.KeyThumbprint, token.BoundLate = strings.Repeat("k", 43), true; opened(sealed(t, token)) == nil {
		t.Error("the refresh that binds it would end the login")
	}
}

func TestGrantTokenRedacts(t *testing.T) {
	t.Parallel()
	token := refreshToken()
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		for _, v := range []any{token, *token} {
			if out := fmt.Sprintf(verb, v); out != "[redacted]" {
				t.Errorf("%s of %T: %s", verb, v, out)
			}
		}
	}
	if _, err := json.Marshal(token); err == nil {
		t.Error("a token was written as JSON")
	}
}

// FuzzGrantToken checks that a text opens only if Seal returns exactly that text, and that any content
// survives sealing.
func FuzzGrantToken(f *testing.F) {
	f.Add(goldenCode, "", uint32(0))
	f.Add(goldenRefresh, "\x00\xff", uint32(1<<32-1))
	f.Add("sgr.", strings.Repeat("a", 128), uint32(1))
	f.Fuzz(func(t *testing.T, text, other string, generation uint32) {
		if token := opened(text); token != nil && sealed(t, token) != text {
			t.Fatalf("%q is a second text of a token", text)
		}
		token := &credential.GrantToken{Generation: generation, Subject: text, Client: other, Challenge: other, Audience: []string{text, other}}
		if text := sealed(t, token); len(text) <= credential.MaxGrantToken && !reflect.DeepEqual(opened(text), token) {
			t.Fatalf("%s opens to another content", text)
		}
	})
}
