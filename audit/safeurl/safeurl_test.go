package safeurl

import (
	"strings"
	"testing"
)

func TestRedact(t *testing.T) {
	t.Parallel()
	hmac := "hmac-sha256:" + strings.Repeat("0a", 32)
	for _, tc := range []struct{ text, want string }{ // X stands for "[redacted]", and an empty want for no change
		{"https://a.example/keys?api_key=s&b=c responded", "https://a.example/keys?X responded"},
		{"https://s@a.example", "https://X@a.example"},
		{"postgres://bo:p@ss@db.example/x?password=s", "postgres://X@db.example/x?X"},
		{"https://bo:a/b?c#d@a.example/x", "https://X@a.example/x"},
		{"https://bo:p|a@ss@a.example/x", "https://X@a.example/x"},
		{"https://bo@corp.example:s@a.example/x", "https://X@a.example/x"},
		{"https://bo:/b@a.example/x", "https://X@a.example/x"},
		{"https://a.example/#access_token=s", "https://a.example/#X"},
		{"https://a.example/#/page?token=s", "https://a.example/#X"},
		{"https://proxy.example/https://bo:s@a.example/", "https://proxy.example/https://X@a.example/"},
		{"https://a.example?s, https://b.example?s.", "https://a.example?X, https://b.example?X."},
		{`Get "https://a.example/?k=s": EOF`, `Get "https://a.example/?X": EOF`},
		{`{"a":"[\"https://a.example?k=1\u0026s=s\"]"}`, `{"a":"[\"https://a.example?X\"]"}`},
		{"https://a.example?" + hmac + "&key=s", "https://a.example?X"},

		{text: "https://" + hmac + "@a.example/x?" + hmac},
		{text: "https://git.example:8443/o/r/ci.yml@refs/heads/main"},
		{text: "https://[2001:db8::1]:8443/@ann"},
		{text: "https://a.example/claims#role"},
		{text: "https://idp.example|ann@corp.example"},
		{text: "did you mean https://a.example? ask bo@a.example"},
		{text: `{"iss":"https://a.example","sub":"bo@a.example"}`},
	} {
		want := strings.ReplaceAll(tc.want, "X", redacted)
		if want == "" {
			want = tc.text
		}

		if got := Redact(tc.text); got != want {
			t.Errorf("Redact(%q) = %q, want %q", tc.text, got, want)
		}
		if got := Redact(want); got != want {
			t.Errorf("redacting %q again gives %q", want, got)
		}
		if want != tc.text && !MayNeedRedacting([]byte(tc.text)) {
			t.Errorf("MayNeedRedacting(%q) = false", tc.text)
		}
	}
}
