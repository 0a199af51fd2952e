package jwtapi

import (
	"encoding/base64"
	"errors"
	"testing"
)

func TestClientCredentialsMustBeUnambiguous(t *testing.T) {
	t.Parallel()
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("shop:secret"))
	for name, c := range map[string]struct {
		header, id, secret string
		want               string
		wantErr            error
	}{
		"HTTP Basic":       {header: basic, want: "shop:secret"},
		"form":             {id: "shop", secret: "secret", want: "shop:secret"},
		"public client":    {id: "shop", want: "shop:"},
		"same ID twice":    {header: basic, id: "shop", want: "shop:secret"},
		"two IDs":          {header: basic, id: "other", wantErr: errTwoClients},
		"two secrets":      {header: basic, secret: "secret", wantErr: errTwoAuthentications},
		"malformed header": {header: "Basic !", id: "shop", wantErr: errBasic},
	} {
		id, secret, err := clientCredentials(c.header, map[string]string{"client_id": c.id, "client_secret": c.secret})
		if !errors.Is(err, c.wantErr) {
			t.Errorf("%s: got the error %v, want %v", name, err, c.wantErr)
		}
		if got := id + ":" + secret; err == nil && got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestBasicCredentials(t *testing.T) {
	t.Parallel()
	encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	for text, want := range map[string][2]string{
		encode("id:secret"): {"id", "secret"}, encode("i%3Ad:s+s%2B"): {"i:d", "s s+"},
		encode("id:"): {"id", ""}, encode("id:a:b"): {"id", "a:b"},
	} {
		if id, secret, err := basicCredentials(text); err != nil || id != want[0] || secret != want[1] {
			t.Errorf("%q: %q %q %v", text, id, secret, err)
		}
	}
	for _, text := range []string{
		"", "%", encode("id"), encode(":secret"), encode("%zz:secret"), encode("id:%"), "aWQ6c2VjcmV0==",
	} {
		if _, _, err := basicCredentials(text); !errors.Is(err, errBasic) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
