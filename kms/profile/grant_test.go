package profile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

func TestSplitClaims(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ claims, identity, rights string }{
		{``, ``, ``},
		{` { } `, ``, ``},
		{`{"sid":"s"}`, `{"sid":"s"}`, ``},
		{`{"role":"clerk"}`, ``, `{"role":"clerk"}`},
		{` { "auth_time" : 1.0e9, "n": 1.50, "amr": [ "pwd" ], "o": {"email":"}"} } `, `{"auth_time":1.0e9,"amr":[ "pwd" ]}`, `{"n":1.50,"o":{"email":"}"}}`},
		{`{"\u0065mail":"a","Email":"b","groups":[]}`, `{"\u0065mail":"a"}`, `{"Email":"b","groups":[]}`},
	} {
		identity, rights, err := SplitClaims([]byte(c.claims))
		if err != nil || string(identity) != c.identity || string(rights) != c.rights {
			t.Errorf("%s: identity %s, rights %s, %v", c.claims, identity, rights, err)
		}
	}
	for _, claims := range []string{`[]`, `null`, `{"a":1`, `{"a":1}{}`, `{"sid":1,"s\u0069d":2}`, "{\"a\":\"\xff\"}"} {
		if _, _, err := SplitClaims([]byte(claims)); !errors.As(err, new(*ClaimError)) {
			t.Errorf("%q: %v", claims, err)
		}
	}
}

// FuzzSplitClaims checks that splitting and joining keep every claim byte for byte, and that no right
// gets into the identity, where it could not be taken away.
func FuzzSplitClaims(f *testing.F) {
	for _, seed := range []string{`{"sid":"s"}`, `{"role":1}`, `{"acr":"1", "role":{"a":[1, 2]},"\u0065mail":"}","x":null}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, claims []byte) {
		identity, rights, err := SplitClaims(claims)
		if err != nil {
			return
		}
		parse := func(object []byte) (members map[string]jsontext.Value) {
			if err := json.Unmarshal(object, &members); err != nil && len(object) != 0 {
				t.Fatalf("%s: %v", object, err)
			}
			return members
		}
		joined := JoinClaims(string(identity), rights)
		if !maps.EqualFunc(parse(claims), parse(joined), slices.Equal) {
			t.Fatalf("%s became %s", claims, joined)
		}
		for name := range parse(identity) {
			if !isIdentity(name) {
				t.Fatalf("%q is part of the identity", name)
			}
		}
	})
}

func TestCheckClaimNames(t *testing.T) {
	t.Parallel()
	r := rules(t, parsedProfile(t, `{"claims":{"allowed":["role"],"forced":{"tenant":"{{application.name}}"}}}`))
	for claims, ok := range map[string]bool{``: true, `{"role":1}`: true, `{"other":1}`: false, `{"tenant":"t"}`: false, `{"sub":"u"}`: false, `[]`: false} {
		if err := r.CheckClaimNames([]byte(claims)); (err == nil) != ok {
			t.Errorf("%s: %v", claims, err)
		}
	}
	if len(r.forced) != 1 {
		t.Error("the profile lost its forced claims")
	}
}

func TestAudienceOfAGrant(t *testing.T) {
	t.Parallel()
	r := rules(t, &Profile{Audience: []string{"api://orders"}})
	if got, err := r.Audience(nil); err != nil || !slices.Equal(got, []string{"api://orders"}) {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := r.Audience([]string{"api://other"}); !errors.As(err, new(*ClaimError)) {
		t.Errorf("another audience: %v", err)
	}
}

func TestScopeLists(t *testing.T) {
	t.Parallel()
	reader, writer := rules(t, &Profile{Scopes: []string{"read", "list"}}), rules(t, &Profile{Scopes: []string{"write"}})
	for n, c := range [][2]string{
		{reader.Grantable("list write read rea"), "list read"},
		{writer.Grantable(""), ""},
		{CommonScopes("c a ab B", "a abc b c"), "c a"},
		{CommonScopes("a", ""), ""},
		{FirstUngranted("read write", reader, writer), ""},
		{FirstUngranted("read write admin", reader), "write"},
		{FirstUngranted("read"), "read"},
	} {
		if c[0] != c[1] {
			t.Errorf("case %d: %q, want %q", n, c[0], c[1])
		}
	}
	var many []string
	for n := range maxScopes {
		many = append(many, fmt.Sprint("s", n))
	}
	most := strings.Join(many, " ")
	for list, want := range map[string]string{"": "", "  b a  b ": "b a", most: most} {
		if got, ok := NormalScopes(list); !ok || got != want {
			t.Errorf("%q: %q, %t", list, got, ok)
		}
	}
	for _, list := range []string{"a\tb", "a\nb", `a"`, `a\`, "é", most + " more"} {
		if got, ok := NormalScopes(list); ok {
			t.Errorf("%q was accepted as %q", list, got)
		}
	}
}
