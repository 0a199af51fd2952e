package jose

import "testing"

func TestKind(t *testing.T) {
	t.Parallel()
	random := NewJTI(Plain, &[16]byte{1, 2, 3})
	for jti, want := range map[string]Kind{
		random: Plain, NewJTI(IDToken, new([16]byte)): IDToken, NewJTI(Bound, new([16]byte)): Bound,
		"id~" + random: IDToken, "dpop~" + random: Bound, // released tokens have these forms
		"": Plain, "id~": Plain, "ID~" + random: Plain, "id~" + random + "A": Plain, "id~" + random[1:]: Plain,
		"dpop~id~" + random: Plain, "dpop~" + random[:21] + "B": Plain, "dpop~+" + random[1:]: Plain,
	} {
		if got := (&Claims{JTI: jti}).Kind(); got != want {
			t.Errorf("%q: %q, want %q", jti, got, want)
		}
	}
	for _, kind := range []Kind{IDToken, Bound} {
		if c := parsed(t, `{"exp":1,"scp":"admin","jti":"`+string(kind)+random+`"}`); c.Scope != "" {
			t.Errorf("scp gives a token of the kind %s a scope", kind)
		}
	}
}

func TestKeyThumbprint(t *testing.T) {
	t.Parallel()
	for members, want := range map[string]string{
		`"cnf":{"jkt":"k"}`:                          "k",
		`"cnf" : { "x5t#S256" : "c" , "jkt" : "k" }`: "k",
		`"c\u006ef":{"j\u006bt":"\u006b"}`:           "k",
		`"jkt":"k"`:                                  "",
		`"cnf":"k"`:                                  "",
		`"cnf":null`:                                 "",
		`"cnf":{}`:                                   "",
		`"cnf":[{"jkt":"k"}]`:                        "",
		`"cnf":{"jkt":1}`:                            "",
		`"cnf":{"JKT":"k","jwk":{"jkt":"k"}}`:        "",
		`"act":{"cnf":{"jkt":"k"}}`:                  "",
	} {
		if got := parsed(t, `{"exp":1,`+members+`}`).KeyThumbprint(); got != want {
			t.Errorf("%s: %q, want %q", members, got, want)
		}
	}
}
