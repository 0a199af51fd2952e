package jose

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/rawjson"
	"github.com/signet-kms/signet/client/rawjson/rawjsontest"
)

// The parts of a payload before and after its scope.
const (
	head = `{"iss":"https://acme.example","sub":"user:1","aud":"api://orders"`
	tail = `,"client_id":"web","iat":1790000000,"nbf":1790000000,"exp":1790000900,"jti":"AAECAwQFBgcICQoLDA0ODw"`
)

func TestParseClaims(t *testing.T) {
	t.Parallel()
	const payload = ` { "iss":"https:\/\/acme.example", "sub":"user:1","aud":["a","b"],"client_id":"web","scope":"r w",
		"iat":1790000000,"nbf":1790000000.25,"exp":1.790000900e9,"jti":"j\u00e9","n":9007199254740993,"o":{"sub":"x"} } `
	c := parsed(t, payload)
	if c.Issuer != "https://acme.example" || c.Subject != "user:1" || !slices.Equal(c.Audience, []string{"a", "b"}) || c.ClientID != "web" ||
		c.Scope != "r w" || c.JTI != "jé" || c.IssuedAt != DateOf(1790000000) || c.Expires != DateOf(1790000900) || c.NotBefore.Unix() != 1790000000 || !c.NotBefore.fraction {
		t.Errorf("%+v", c)
	}
	if string(c.Raw) != payload {
		t.Error("the payload did not survive")
	}
	if c := parsed(t, `{"exp":1}`); c.Audience != nil || c.IssuedAt.Set() || c.NotBefore.Set() {
		t.Errorf("absent claims: %+v", c)
	}
	// A standard claim is recognised only at the top level and under its exact name.
	if c := parsed(t, `{"exp":1,"ISS":1,"Sub":[],"aud ":{},"o":{"iss":5,"exp":"x"},"e\u0078q":null}`); c.Issuer != "" {
		t.Errorf("%+v", c)
	}
	if c := parsed(t, `{"e\u0078p":7,"a\u0075d":[ "x" , "y" ]}`); c.Expires != DateOf(7) || len(c.Audience) != 2 {
		t.Errorf("escaped names: %+v", c)
	}
}

func TestParseClaimsRefuses(t *testing.T) {
	t.Parallel()
	for name, payload := range map[string]string{
		"nothing":                   ``,
		"no object":                 `[]`,
		"null":                      `null`,
		"a string":                  `"exp"`,
		"a number":                  `1`,
		"two values":                `{"exp":1}{"exp":1}`,
		"bytes behind":              `{"exp":1}x`,
		"a byte order mark":         "\ufeff" + `{"exp":1}`,
		"UTF-16":                    "\x00{\x00}",
		"a NUL behind":              "{\"exp\":1}\x00",
		"a comment":                 `{"exp":1/**/}`,
		"a comma too many":          `{"exp":1,}`,
		"single quotes":             `{'exp':1}`,
		"a leading zero":            `{"exp":01}`,
		"a plus sign":               `{"exp":+1}`,
		"hexadecimal":               `{"exp":0x10}`,
		"NaN":                       `{"exp":NaN}`,
		"duplicate":                 `{"exp":1,"exp":2}`,
		"duplicate with an escape":  `{"exp":1,"\u0065xp":2}`,
		"duplicate of another name": `{"exp":1,"a":1,"a":1}`,
		"duplicate within":          `{"exp":1,"a":[{"b":1,"b":1}]}`,
		"invalid UTF-8 in a value":  "{\"exp\":1,\"a\":\"\xff\"}",
		"invalid UTF-8 in a name":   "{\"exp\":1,\"\xff\":1}",
		"overlong UTF-8":            "{\"exp\":1,\"a\":\"\xc0\xaf\"}",
		"a surrogate in UTF-8":      "{\"exp\":1,\"a\":\"\xed\xa0\x80\"}",
		"a lone surrogate":          `{"exp":1,"a":"\ud800"}`,
		"surrogates in disorder":    `{"exp":1,"a":"\udc00\ud800"}`,
		"a raw control character":   "{\"exp\":1,\"a\":\"\n\"}",
		"33 deep":                   `{"exp":1,"a":` + strings.Repeat("[", 32) + strings.Repeat("]", 32) + `}`,
		"100000 deep":               `{"exp":1,"a":` + strings.Repeat(`[`, 60000),
		"a long name":               `{"exp":1,"` + strings.Repeat("n", 257) + `":1}`,
		"a long name within":        `{"exp":1,"a":{"` + strings.Repeat("n", 257) + `" : 1}}`,
		"too long":                  `{"exp":1,"a":"` + strings.Repeat("x", rawjson.MaxSize) + `"}`,
		"no exp":                    `{"iss":"i"}`,
		"an empty object":           `{}`,
		"exp in another case":       `{"EXP":1}`,
		"an empty aud":              `{"exp":1,"aud":""}`,
		"an empty member of aud":    `{"exp":1,"aud":["a",""]}`,
		"a number in aud":           `{"exp":1,"aud":["a",1]}`,
		"an array in aud":           `{"exp":1,"aud":[["a"]]}`,
		"null in aud":               `{"exp":1,"aud":["a",null]}`,
		"an array in scope":         `{"exp":1,"scope":[["r"]]}`,
		"two scopes in one":         `{"exp":1,"scope":["r w"]}`,
		"an empty member of scope":  `{"exp":1,"scope":["r",""]}`,
		"scope with two spaces":     `{"exp":1,"scope":"r  w"}`,
		"scope with a space behind": `{"exp":1,"scope":"r "}`,
		"scope with a tab":          `{"exp":1,"scope":"r\tw"}`,
		"scope with a quote":        `{"exp":1,"scope":"r\"w"}`,
		"an empty sub":              `{"exp":1,"sub":""}`,
		"an empty iss":              `{"exp":1,"iss":""}`,
	} {
		t.Run(name, func(t *testing.T) {
			c, err := ParseClaims([]byte(payload))
			if !errors.Is(err, ErrClaims) || c != nil {
				t.Errorf("%+v, %v", c, err)
			}
		})
	}
	if c := parsed(t, `{"exp":1,"a":`+strings.Repeat("[", 31)+strings.Repeat("]", 31)+`,"`+strings.Repeat("n", 256)+`":1}`); c == nil {
		t.Error("claims just within the limits were not parsed")
	}
}

// All common scope formats are accepted. The scp claim is ignored in Signet's own tokens, because
// the requester could have set it.
func TestThirdPartyScopeFormats(t *testing.T) {
	t.Parallel()
	ours := `,"jti":"` + NewJTI(Plain, new([16]byte)) + `"`
	for members, want := range map[string]string{
		`"scope":"r w"`:                             "r w",
		`"scope":["r" , "w"]`:                       "r w",
		`"scope":[]`:                                "",
		`"scope":""`:                                "",
		`"scp":["r","w"]`:                           "r w",
		`"scp":"r w","jti":"0f8fad5b-d9cb-1"`:       "r w",
		`"scp":["admin"],"scope":"r"`:               "r",
		`"scp":["a b"]`:                             "",
		`"scp":{"admin":true}`:                      "",
		`"scp":["admin"]` + ours:                    "",
		`"scp":"admin"` + ours:                      "",
		`"scope":"r","scp":["r","w"]` + ours:        "r",
		`"scp":["r"],"jti":"with spaces in it, 22"`: "r",
	} {
		if c := parsed(t, `{"exp":1,`+members+`}`); c.Scope != want {
			t.Errorf("%s: %q, want %q", members, c.Scope, want)
		}
	}
}

// Tries each common claim with each JSON type. A wrong type must be rejected, never treated as
// absent.
func TestCommonClaimsOfEachType(t *testing.T) {
	t.Parallel()
	fits := map[string][]string{
		"iss": {"string", "number as string"}, "sub": {"string", "number as string"}, "jti": {"string", "number as string"},
		"client_id": {"string", "number as string"}, "scope": {"string", "number as string", "array", "empty string", "empty array"},
		"aud": {"string", "number as string", "array", "empty array"}, "exp": {"number"}, "nbf": {"number"}, "iat": {"number"},
	}
	for claim, good := range fits {
		for kind, value := range rawjsontest.Types() {
			t.Run(claim+"/"+kind, func(t *testing.T) {
				payload := `{"` + claim + `":` + value
				if claim != "exp" {
					payload += `,"exp":1`
				}
				_, err := ParseClaims([]byte(payload + `}`))
				if ok := err == nil; ok != slices.Contains(good, kind) {
					t.Errorf("%s: %v", payload, err)
				}
			})
		}
	}
}

// Errors must not leak claim values into logs.
func TestErrorsOfClaimsShowNoValue(t *testing.T) {
	t.Parallel()
	for _, payload := range []string{`{"exp":1,"sub":["secret-9"]}`, `{"exp":"secret-9"}`, `{"exp":1,"scope":"secret-9  x"}`, `{"exp":1,"aud":[1,"secret-9"]}`, `{"exp":1,"x":"secret-9"`} {
		_, err := ParseClaims([]byte(payload))
		if err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", payload, err)
		}
	}
}
