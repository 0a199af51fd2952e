package profile

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// strictProfile has every member of level 0 away from its default, and tighter where it can be.
const strictProfile = `{"typ":"JWT","ttl":60,"max_ttl":120,"audience":["a","b"],"subject":"^u","scopes":["r","w"],"max_nbf":5,"max_token_bytes":4096,
	"claims":{"forced":{"n":9007199254740993,"o":{"a":1,"b":2}},"required":["x"],"allowed":["x","y"],"forbidden":["z"],"schema":{"type":"object"}},
	"encrypt":{"transit_key":"box","alg":"dir","enc":"A256GCM"},"audit_claims":["x"]}`

// These have the members that do not go together with those of strictProfile.
const (
	loginProfile    = `{"format":"opaque","claims":{"per_login":["org"]}}`
	outboundProfile = `{"omit":["jti","nbf"],"backdate":60,"scope_format":"list","header":{"a":1,"b":true}}`
)

func TestProfileMembersAreComplete(t *testing.T) {
	t.Parallel()
	var set []string
	for _, definition := range []string{strictProfile, loginProfile, outboundProfile} {
		for name := range membersOf([]byte(definition)) {
			clearMember(t, []byte(definition), name)
			set = append(set, name)
		}
	}
	// Each newer member is in a golden definition, so it needs no edit here.
	for _, name := range Members() {
		if slices.Contains(set, name) {
			continue
		}
		for _, definition := range golden(t, MemberLevels()[name]) {
			if membersOf(definition)[name] != nil {
				clearMember(t, definition, name)
				set = append(set, name)
			}
		}
		if !slices.Contains(set, name) {
			t.Errorf("no definition sets %s; %s", name, recipe)
		}
	}
}

// clearMember checks that clearing one member changes nothing else, and that Compare reports it.
func clearMember(t *testing.T, definition []byte, name string) {
	t.Helper()
	merged, err := Merge(definition, []byte("{}"), []string{name})
	if err != nil {
		t.Fatal(err)
	}
	rest := membersOf(merged)
	for other, value := range membersOf(definition) {
		if sameJSON(value, rest[other]) == (other == name) {
			t.Errorf("without %s, %s is %s", name, other, rest[other])
		}
	}
	if c, err := Compare(definition, merged); err != nil || !slices.Equal(append(c.Widened, c.Reset...), []string{name}) {
		t.Errorf("Compare must report that %s was cleared, and nothing else: %q, %v", name, c, err)
	}
}

func TestCompareOutboundProfiles(t *testing.T) {
	t.Parallel()
	for changes, want := range map[string]string{
		`{"omit":["jti"],"backdate":30,"header":{"b":true, "a":1}}`: "",
		`{"omit":["jti","iat","kid"],"backdate":0}`:                 "widens omit, and resets backdate",
		`{"backdate":61,"header":{"a":2,"b":true}}`:                 "widens backdate, header",
	} {
		merged, _ := Merge([]byte(outboundProfile), []byte(changes), nil)
		if c, err := Compare([]byte(outboundProfile), merged); err != nil || c.String() != want {
			t.Errorf("%s: %q, %v", changes, c, err)
		}
	}
}

func TestCompareProfiles(t *testing.T) {
	t.Parallel()
	for changes, want := range map[string]string{
		`{"ttl":90,"max_ttl":100,"audience":["b"],"scopes":["r"],"max_nbf":1,"max_token_bytes":512}`:               "",
		`{"claims":{"forced":{"m":1,"o":{ "b":2, "a":1 },"n":9007199254740993},"required":["x","y"]},"typ":"jwt"}`: "",
		`{"encrypt":{"transit_key":"box","alg":"dir","enc":"A128GCM"}}`:                                            "",
		`{"encrypt":{"transit_key":"bag","alg":"dir","enc":"A256GCM"}}`:                                            "widens encrypt",
		`{"claims":{"forced":{"n":9007199254740992,"o":{"a":1,"b":2}}}}`:                                           "widens claims.forced",
		`{"audience":["a","c"],"subject":"^user","scopes":[]}`:                                                     "widens audience, subject, and resets scopes",
		`{"scopes":["admin"],"claims":{"allowed":["x","role"]},"max_nbf":6,"audit_claims":["sub"]}`:                "widens scopes, claims.allowed, max_nbf, audit_claims",
	} {
		merged, err := Merge([]byte(strictProfile), []byte(changes), nil)
		if err != nil {
			t.Fatal(err)
		}
		if c, err := Compare([]byte(strictProfile), merged); err != nil || c.String() != want {
			t.Errorf("%s: %q, %v", changes, c, err)
		}
	}
}

func TestMergeProfileRefuses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ changes, clear, want string }{
		{`{"ttl":null,"claims":{"schema":null}}`, "", "nothing to change"},
		{`{"ttl":1}`, "ttl", "both set and cleared"},
		{`{}`, "claims", "is not one of"},
		{`{"tll":1}`, "", "unknown"},
	} {
		if _, err := Merge([]byte(strictProfile), []byte(c.changes), strings.Fields(c.clear)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestChangedRights(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{``, ``, "[]"}, {`{"a":[1, 2],"b":2}`, `{"b":2,"email":"x","a":[1,2]}`, "[]"}, {`{"a":1}`, ``, "[a]"}, {``, `{"a":null}`, "[a]"},
		{`{"org":"blue","role":"x","gone":1}`, `{"org":"red","role":"x","acr":"2","new":1}`, "[gone new org]"},
	} {
		if got := fmt.Sprint(ChangedRights([]byte(c[0]), []byte(c[1]))); got != c[2] {
			t.Errorf("%s to %s: %s", c[0], c[1], got)
		}
	}
}
