package profile

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/rawjson/rawjsontest"
)

// TestAttacksOnProfiles covers known attacks on other JWT implementations.
func TestAttacksOnProfiles(t *testing.T) {
	t.Parallel()
	t.Run("a token of one type passes as another", attackType)
	t.Run("a caller overrides a claim", attackOverride)
	t.Run("outbound_header_injection", attackHeaderInjection)
}

// RFC 8725, section 3.11: different kinds of token must have distinct types.
func attackType(t *testing.T) {
	kinds := []string{"at+jwt", "JWT", "logout+jwt", "dpop+jwt", "secevent+jwt", "token-introspection+jwt", "id_token"}
	var seen []string
	for _, typ := range kinds {
		got := rules(t, &Profile{Typ: typ}).Typ()
		if slices.ContainsFunc(seen, func(s string) bool { return strings.EqualFold(s, got) }) {
			t.Errorf("%s has the type of another", typ)
		}
		seen = append(seen, got)
	}
	if rules(t, &Profile{}).Typ() != "at+jwt" {
		t.Error("a profile without typ did not get the default")
	}
}

// spellings returns variants of name that some parser would treat as equal to it.
func spellings(name string) map[string]string {
	first, rest := name[:1], name[1:]
	out := map[string]string{
		"plain":               name,
		"upper case":          strings.ToUpper(name),
		"one letter in upper": strings.ToUpper(first) + rest,
		"escaped":             `\u00` + hexByte(first[0]) + rest,
		"escaped upper case":  `\u00` + hexByte(strings.ToUpper(first)[0]) + rest,
		"space behind":        name + " ",
		"space in front":      " " + name,
		"tab behind":          name + `\t`,
		"NUL behind":          name + `\u0000`,
		"no-break space":      name + `\u00a0`,
		"zero width space":    name + `\u200b`,
		"zero width joiner":   first + `\u200d` + rest,
		"soft hyphen":         first + `\u00ad` + rest,
		"byte order mark":     `\ufeff` + name,
		"combining dot":       name + `\u0323`,
		"right to left":       `\u202e` + name,
		"full width":          fullWidth(name),
	}
	look := strings.NewReplacer("s", "ſ", "k", "\u212a", "a", "а", "e", "е", "i", "і", "o", "о", "c", "с", "p", "р", "x", "х", "j", "ј")
	if other := look.Replace(name); other != name {
		out["look-alikes"] = other
	}
	return out
}

func hexByte(c byte) string {
	const digits = "0123456789abcdef"
	return string([]byte{digits[c>>4], digits[c&15]})
}

func fullWidth(s string) string {
	return strings.Map(func(r rune) rune {
		if r > ' ' && r <= '~' {
			return r + 0xfee0
		}
		return r
	}, s)
}

// attackOverride sends claims that a caller may not set, as in CVE-2024-29892. It tries variant
// spellings of each claim name, with values of every JSON type. Each variant is sent both alone and
// together with the normally spelled claim.
func attackOverride(t *testing.T) {
	profiles := map[string]*Rules{
		"any claim":   rules(t, parsedProfile(t, `{"claims":{"forced":{"tenant":"t","role_ok":true},"forbidden":["admin"]}}`)),
		"an own list": rules(t, parsedProfile(t, `{"claims":{"forced":{"tenant":"t","role_ok":true},"forbidden":["admin"],"allowed":["role","rôle"]}}`)),
	}
	for kind, r := range profiles {
		for _, claim := range append(jose.ReservedClaims(), "tenant", "role_ok", "admin") {
			for how, name := range spellings(claim) {
				t.Run(kind+"/"+claim+"/"+how, func(t *testing.T) {
					for typ, value := range rawjsontest.Types() {
						for _, text := range []string{`{"` + name + `":` + value + `}`, `{"role":1,"` + name + `":` + value + `}`, `{"` + name + `":` + value + `,"` + claim + `":` + value + `}`} {
							var refused *ClaimError
							if got, err := r.Build(claiming(text), facts()); !errors.As(err, &refused) {
								t.Fatalf("%s (%s): %s", text, typ, got.Payload)
							}
						}
					}
				})
			}
		}
	}
	t.Run("claims that close early", func(t *testing.T) {
		for _, text := range []string{`{}, "sub":"x"}`, `"},"sub":"x`, `{"a":1}}`, `{"a":1},{"sub":1}`, "{\"a\":1}\x00", `{"a":"b","sub`} {
			if got, err := profiles["any claim"].Build(claiming(text), facts()); err == nil {
				t.Errorf("%s: %s", text, got.Payload)
			}
		}
	})
	t.Run("JSON in metadata", func(t *testing.T) {
		r := rules(t, parsedProfile(t, `{"claims":{"forced":{"tenant":"{{application.metadata.tenant}}"}}}`))
		f := facts()
		f.Metadata["tenant"] = `x","sub":"root","y":"`
		got, err := r.Build(request(), f)
		if err != nil {
			t.Fatal(err)
		}
		if c := parsed(t, string(got.Payload)); c.Subject != "user:1" {
			t.Errorf("%s", got.Payload)
		}
	})
	t.Run("JSON in sub and aud", func(t *testing.T) {
		got, err := profiles["any claim"].Build(&Request{Subject: `x","exp":9e15,"y":"`, Audience: []string{`a","admin":true,"z":"`}}, facts())
		if err != nil {
			t.Fatal(err)
		}
		if c := parsed(t, string(got.Payload)); c.Expires.Unix() != got.Expires || c.Subject != `x","exp":9e15,"y":"` || strings.Contains(string(got.Payload), `"admin":true`) {
			t.Errorf("%s", got.Payload)
		}
	})
}

func parsed(t testing.TB, payload string) *jose.Claims {
	t.Helper()
	c, err := jose.ParseClaims([]byte(payload))
	if err != nil {
		t.Fatalf("%s: %v", payload, err)
	}
	return c
}
