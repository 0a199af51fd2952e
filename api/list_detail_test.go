package api

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// detailTester has at least three objects in each list with details: a, b and c, or three tokens.
type detailTester struct{ batchTester }

func detailedLists() []string {
	return []string{"team/pay/keys", "jwt/issuers", "identity/applications", "auth/token/accessors"}
}

func newDetailTester(t *testing.T) detailTester {
	p := detailTester{batchTester{provider: newProvider(t)}}
	p.must("sys/mounts/team/pay", fields{"type": "transit"})
	for name, typ := range map[string]string{"a": "aes256-gcm96", "b": "ed25519", "c": "hmac"} {
		p.must("team/pay/keys/"+name, fields{"type": typ})
		p.must("jwt/issuers/"+name, fields{"issuer": "https://" + name + ".example"})
		p.must("identity/applications/"+name, fields{"owner": "team " + name})
		p.must("auth/approle/role/of-"+name, fields{"application": name})
		p.must("auth/token/create", fields{"display_name": name, "policies": "default", "ttl": "1h", "meta": fields{"n": name}})
	}
	return p
}

// list sends a LIST. path has the query.
func (p detailTester) list(token, path string, headers ...string) answer {
	return p.send("LIST", "/v1/"+path, "", append([]string{wire.HeaderToken, token}, headers...)...)
}

// caller returns a token that may list everything and has the given rules.
func (p detailTester) caller(rules string) string {
	p.allow(rules)
	return p.must("auth/token/create", fields{"policies": "lister", "no_default_policy": true}).text("auth.client_token")
}

func (p detailTester) allow(rules string) { p.policy("lister", listerRules(rules)) }

func listerRules(rules string) string {
	for _, path := range detailedLists() {
		rules += fmt.Sprintf("\npath %q { capabilities = [\"list\", \"sudo\"] }", path+"/")
	}
	return rules
}

// readRule returns a rule that lets a caller read an object of a list, or with "*" all of them.
func readRule(list, name, more string) string {
	if list == "auth/token/accessors" {
		return fmt.Sprintf("path \"auth/token/lookup-accessor\" {\ncapabilities = [\"update\"]\n%s\n}\n", more)
	}
	return fmt.Sprintf("path \"%s/%s\" {\ncapabilities = [\"read\"]\n%s\n}\n", list, name, more)
}

func detailsOf(a answer) wire.DetailedList[map[string]any] {
	a.t.Helper()
	return decoded[wire.DetailedList[map[string]any]](a.t, a.ResponseRecorder)
}

func describedIn(a answer) string {
	a.t.Helper()
	return strings.Join(slices.Sorted(maps.Keys(detailsOf(a).KeyInfo)), " ")
}

func TestDetailsEqualReads(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	for _, list := range detailedLists() {
		a := p.list(rootToken, list+"?detail=true")
		page := detailsOf(a)
		a.has("warnings", "", "data.next", "", "data.keys", p.list(rootToken, list).text("data.keys")).
			notes("detail", "true", "described", fmt.Sprint(len(page.Keys)), "first", page.Keys[0], "last", page.Keys[len(page.Keys)-1])
		if len(a.records) != 1 {
			t.Errorf("%s: %d audit records", list, len(a.records))
		}
		for _, name := range page.Keys {
			var read answer
			if list == "auth/token/accessors" {
				read = p.must("auth/token/lookup-accessor", fields{"accessor": name})
			} else {
				read = p.root("GET", list+"/"+name, nil).ok()
			}
			got, want := page.KeyInfo[name], decoded[map[string]any](t, read.ResponseRecorder)
			if _, counts := got["ttl"]; counts { // it counts down between the two requests
				want["ttl"] = got["ttl"]
			}
			if list+"/"+name == "team/pay/keys/b" {
				version := want["keys"].(map[string]any)["1"].(map[string]any)
				delete(version, "public_key")
				delete(version, "certificate_chain")
				delete(want["version_info"].(map[string]any)["1"].(map[string]any), "activation_time")
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s, %s:\n got %v\nwant %v", list, name, got, want)
			}
		}
	}
}

// A list describes only the objects that its caller could read one by one.
func TestDetailsNeedTheRightToRead(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	token := p.caller("")
	for _, list := range detailedLists() {
		all := describedIn(p.list(rootToken, list+"?detail=true"))
		cases := map[string]string{"": "", readRule(list, "*", ""): all, readRule(list, "*", `min_wrapping_ttl = "1m"`): ""}
		if list == "auth/token/accessors" {
			cases[`path "auth/token/lookup-accessor" { capabilities = ["read", "sudo"] }`] = ""
			cases[`path "auth/token/*" { capabilities = ["update"] }`+"\n"+`path "auth/token/lookup-accessor" { capabilities = ["deny"] }`] = ""
		} else {
			cases[readRule(list, "b", "")] = "b"
			cases[fmt.Sprintf(`path "%s/b" { capabilities = ["update", "list"] }`, list)] = ""
			cases[readRule(list, "*", "")+fmt.Sprintf(`path "%s/b" { capabilities = ["deny"] }`, list)] = strings.Replace(all, " b ", " ", 1)
		}
		for rules, want := range cases {
			p.allow(rules)
			a := p.list(token, list+"?detail=true").has("data.keys", "["+all+"]").notes("described", fmt.Sprint(len(strings.Fields(want))))
			if got := describedIn(a); got != want || !strings.Contains(a.Body.String(), `"key_info":{`) {
				t.Errorf("%s with %s: described %q, want %q", list, rules, got, want)
			}
		}

		p.allow(readRule(list, "*", `min_wrapping_ttl = "1m"`))
		for ttl, want := range map[string]string{"30s": "", "5m": all} {
			wrapped := p.list(token, list+"?detail=true", wire.HeaderWrapTTL, ttl).ok().text("wrap_info.token")
			if got := describedIn(p.must("sys/wrapping/unwrap", fields{"token": wrapped})); got != want {
				t.Errorf("%s wrapped for %s: described %q, want %q", list, ttl, got, want)
			}
		}

		p.policy("lister", readRule(list, "*", ""))
		p.list(token, list+"?detail=true").refused(403, wire.PermissionDenied, "")
	}
	p.policy("lister", readRule("auth/token/accessors", "", "")+`path "auth/token/accessors/" { capabilities = ["list"] }`)
	p.list(token, "auth/token/accessors?detail=true").refused(403, wire.PermissionDenied, "")
}

func TestDetailsAreWithheldAfterReadAccessLoss(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	token := p.caller("")
	for _, list := range detailedLists() {
		for rules, kept := range map[string]bool{"": false, readRule(list, "b", `min_wrapping_ttl = "1m"`): false, readRule(list, "*", ""): true} {
			p.allow(readRule(list, "b", ""))
			p.meanwhile(audit.TypeRequest, "POST", "sys/policies/acl/lister", fields{"policy": listerRules(rules)})
			if a := p.list(token, list+"?detail=true"); kept {
				a.ok()
			} else {
				a.refused(403, wire.PermissionDenied, "")
			}
		}
	}
}

func TestPagesOfDetails(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	for _, path := range []string{"team/pay/keys/b", "jwt/issuers/b"} {
		p.must(strings.Replace(path, "keys/b", "keys/b/config", 1), fields{"deletion_allowed": true})
		p.root("DELETE", path, nil).ok()
	}
	for _, list := range detailedLists() {
		all := decoded[wire.Keys](t, p.list(rootToken, list).ResponseRecorder).Keys
		for limit := 1; limit <= len(all)+1; limit++ {
			after := ""
			for want := range slices.Chunk(all, limit) {
				page := detailsOf(p.list(rootToken, fmt.Sprintf("%s?detail=true&limit=%d&after=%s", list, limit, after)))
				after = want[len(want)-1]
				if last := after == all[len(all)-1]; !slices.Equal(page.Keys, want) || len(page.KeyInfo) != len(want) || last && page.Next != "" || !last && page.Next != after {
					t.Errorf("%s: got %v and next %q, want %v of %v", list, page.Keys, page.Next, want, all)
				}
			}
			p.list(rootToken, list+"?detail=true&after="+after).refused(404, wire.NotFound, "")
		}
	}
	p.list(rootToken, "nowhere/keys?detail=true").refused(404, wire.UnsupportedPath, "")
}

func TestDetailIsNeverMisread(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	for _, list := range detailedLists() {
		for _, query := range []string{
			"detail", "detail=", "detail=yes", "detail=%zz", "detail=true;limit=1", "detail=true&detail=false", "detail=false&detail=true",
			"detail=true&limit=0", "detail=true&limit=-1", "detail=true&limit=1001", "detail=true&limit=x", "detail=true&after=%zz",
		} {
			if a := p.list(rootToken, list+"?"+query).refused(400, wire.BadRequest, "detail"); a.record().Outcome != audit.OutcomeRefused {
				t.Errorf("%s?%s is recorded as %s", list, query, a.record().Outcome)
			}
		}
		p.list(rootToken, list+"?detail=true&limit=1000").ok()
		plain := p.list(rootToken, list).has("data.key_info", "", "warnings", "").notes("detail", "")
		off := p.list(rootToken, list+"?detail=false").notes("detail", "")
		if strings.Replace(off.Body.String(), off.text("request_id"), plain.text("request_id"), 1) != plain.Body.String() {
			t.Errorf("%s: detail=false gives %s, and no detail %s", list, off.Body, plain.Body)
		}
	}
	p.must("team/pay/keys/c/config", fields{"deletion_allowed": true})
	p.root("DELETE", "team/pay/keys/c", nil).ok()
	for _, path := range []string{"auth/approle/role?", "jwt/issuers/acme/profiles?", "sys/policy?", "team/pay/keys?deleted=true&"} {
		if a := p.list(rootToken, path+"detail=true").ok(); !strings.Contains(a.text("warnings"), "[detail]") {
			t.Errorf("%s: no warning in %s", path, a.Body)
		}
		p.list(rootToken, path+"detail=false").ok().has("warnings", "")
	}
}

func TestKeySummaryHasTheDefaultAndTheLatestVersion(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	versions := func() string {
		entry := detailsOf(p.list(rootToken, "team/pay/keys?detail=true")).KeyInfo["b"]
		return fmt.Sprint(slices.Sorted(maps.Keys(entry["keys"].(map[string]any))), entry["version_info"])
	}
	p.must("team/pay/keys/b/rotate", nil)
	if got := versions(); got != "[2] map[2:map[state:active]]" {
		t.Errorf("after a rotation: %s", got)
	}
	p.must("team/pay/keys/b/config", fields{"rotation_lead_time": "1h"})
	p.must("team/pay/keys/b/rotate", nil)
	if got := versions(); got != "[2 3] map[2:map[state:active] 3:map[state:pending]]" {
		t.Errorf("with a pending version: %s", got)
	}
}

func TestKeyReadHasStatesAndEncryptions(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const limit = "4294967296"
	for name, tc := range map[string]struct {
		settings fields
		counted  bool
	}{
		"aes128":     {fields{"type": "aes128-gcm96"}, true},
		"chacha":     {fields{"type": "chacha20-poly1305"}, true},
		"derived":    {fields{"derived": true}, true},
		"convergent": {fields{"derived": true, "convergent_encryption": true}, false},
		"xchacha":    {fields{"type": "xchacha20-poly1305"}, false},
	} {
		at, input := "transit/keys/"+name, fields{"plaintext": "aGk="}
		if tc.settings["derived"] == true {
			input["context"] = "aGk="
		}
		p.must(at, tc.settings).has("data.version_info", "")
		p.must("transit/encrypt/"+name, input)
		p.must(at+"/rotate", nil)
		p.must(at+"/state", fields{"version": 1, "state": "retired"})
		want := "map[1:map[state:retired] 2:map[state:active]]"
		if tc.counted {
			want = "map[1:map[encryption_limit:" + limit + " encryptions:4096 state:retired] 2:map[encryption_limit:" + limit + " encryptions:0 state:active]]"
		}
		read := p.root("GET", at, nil).has("data.version_info", want, "data.version_states", "map[1:retired]")
		if _, isTime := decoded[map[string]any](t, read.ResponseRecorder)["keys"].(map[string]any)["1"].(float64); !isTime {
			t.Errorf("Vault's clients expect a time for each version: %s", read.Body)
		}
		p.root("GET", at+"?version=2", nil).has("data.version_info.1", "", "data.version_info.2.state", "active")
	}
}

func TestDetailsShowLaterRoles(t *testing.T) {
	t.Parallel()
	p := newDetailTester(t)
	p.list(rootToken, "identity/applications?detail=true").ok()
	p.must("auth/approle/role/later", fields{"application": "a"})
	p.list(rootToken, "identity/applications?detail=true").
		has("data.key_info.a.roles", p.root("GET", "identity/applications/a", nil).text("data.roles"))
}
