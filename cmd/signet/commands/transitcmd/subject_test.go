package transitcmd

import "testing"

func TestParseSubject(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"CN=web,O=Acme": "CN=web,O=Acme", "/O=Acme/CN=web": "CN=web,O=Acme", "cn = web, o = Acme": "CN=web,O=Acme",
		`/O=Acme, Inc/CN=a\/b`: `CN=a/b,O=Acme\, Inc`, `O=Acme\, Inc`: `O=Acme\, Inc`, "CN=a/b": "CN=a/b",
		"web": "", "CN=": "", "X=1": "", "O=Acme, Inc": "", "CN=web/O=Acme": "", "/CN=web,O=Acme": "",
		`CN="web"`: "", "CN=a+O=b": "", `CN=\C3\A9`: "",
	} {
		if got, err := parseSubject(text); (err != nil) != (want == "") || got.String() != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
}
