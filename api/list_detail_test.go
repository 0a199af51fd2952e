package api_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

func detailedLists() []string {
	return []string{"team/pay/keys", "jwt/issuers", "identity/applications", "auth/token/accessors"}
}

// startWithLists starts a node that has at least three objects in each detailed list: a, b, and c, or three tokens.
func startWithLists(t *testing.T) *resttest.Client {
	root := resttest.Start(t).RecordAudit()
	root.CreateSampleIssuer()
	root.Post("sys/mounts/team/pay", fields{"type": "transit"}).WantOK()
	for name, typ := range map[string]string{"a": "aes256-gcm96", "b": "ed25519", "c": "hmac"} {
		root.Post("team/pay/keys/"+name, fields{"type": typ}).WantOK()
		root.Post("jwt/issuers/"+name, fields{"issuer": "https://" + name + ".example"}).WantOK()
		root.Post("identity/applications/"+name, fields{"owner": "team " + name}).WantOK()
		root.Post("auth/approle/role/of-"+name, fields{"application": name}).WantOK()
		root.Post("auth/token/create", fields{
			"display_name": name,
			"policies":     "default",
			"ttl":          "1h",
			"meta":         fields{"n": name},
		}).
			WantOK()
	}
	return root
}

// listerToken returns a token that may list everything, and has the policy "lister".
func listerToken(root *resttest.Client) string {
	root.T.Helper()
	root.WritePolicy("lister", listerRules(""))
	return root.CreateToken(fields{"policies": "lister", "no_default_policy": true})
}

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

func detailsOf(resp *resttest.Response) wire.DetailedList[map[string]any] {
	resp.T.Helper()
	return resttest.Decode[wire.DetailedList[map[string]any]](resp)
}

func describedIn(resp *resttest.Response) string {
	resp.T.Helper()
	return strings.Join(slices.Sorted(maps.Keys(detailsOf(resp).KeyInfo)), " ")
}

func TestDetailsEqualReads(t *testing.T) {
	t.Parallel()
	root := startWithLists(t)

	for _, list := range detailedLists() {
		resp := root.List(list + "?detail=true")
		page := detailsOf(resp)
		resp.WantNoWarnings().
			WantValue("data.next", "").
			WantValue("data.keys", root.List(list).Value("data.keys")).
			WantAuditField("detail", "true").
			WantAuditField("described", fmt.Sprint(len(page.Keys))).
			WantAuditField("first", page.Keys[0]).
			WantAuditField("last", page.Keys[len(page.Keys)-1])
		resp.WantEqual("the number of audit records", len(resp.Records), 1)
		for _, name := range page.Keys {
			var read *resttest.Response
			if list == "auth/token/accessors" {
				read = root.Post("auth/token/lookup-accessor", fields{"accessor": name}).WantOK()
			} else {
				read = root.Get(list + "/" + name).WantOK()
			}
			got, want := page.KeyInfo[name], resttest.Decode[map[string]any](read)
			if _, counts := got["ttl"]; counts { // it counts down between the two requests
				want["ttl"] = got["ttl"]
			}
			delete(want, "descendants") // counting them for a whole page would be too expensive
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
	root := startWithLists(t)

	token := listerToken(root)

	for _, list := range detailedLists() {
		all := describedIn(root.List(list + "?detail=true"))
		cases := map[string]string{
			"":                      "",
			readRule(list, "*", ""): all,
			readRule(list, "*", `min_wrapping_ttl = "1m"`): "",
		}
		if list == "auth/token/accessors" {
			cases[`path "auth/token/lookup-accessor" { capabilities = ["read", "sudo"] }`] = ""
			const allow = `path "auth/token/*" { capabilities = ["update"] }`
			const deny = `path "auth/token/lookup-accessor" { capabilities = ["deny"] }`
			cases[allow+"\n"+deny] = ""
		} else {
			cases[readRule(list, "b", "")] = "b"
			cases[fmt.Sprintf(`path "%s/b" { capabilities = ["update", "list"] }`, list)] = ""
			cases[readRule(list, "*", "")+
				fmt.Sprintf(`path "%s/b" { capabilities = ["deny"] }`, list)] = strings.Replace(all, " b ", " ", 1)
		}
		for rules, want := range cases {
			root.WritePolicy("lister", listerRules(rules))
			resp := root.As(token).List(list+"?detail=true").
				WantValue("data.keys", "["+all+"]").
				WantAuditField("described", fmt.Sprint(len(strings.Fields(want))))
			resp.WantEqual("what is described under the rules "+rules, describedIn(resp), want)
			resp.WantBodyContains(`"key_info":{`)
		}

		root.WritePolicy("lister", listerRules(readRule(list, "*", `min_wrapping_ttl = "1m"`)))
		for ttl, want := range map[string]string{"30s": "", "5m": all} {
			wrapped := root.As(token).WithWrapTTL(ttl).List(list + "?detail=true").WantOK().Value("wrap_info.token")
			if got := describedIn(root.Post("sys/wrapping/unwrap", fields{"token": wrapped}).WantOK()); got != want {
				t.Errorf("%s wrapped for %s: described %q, want %q", list, ttl, got, want)
			}
		}

		root.WritePolicy("lister", readRule(list, "*", ""))
		root.As(token).List(list+"?detail=true").WantError(403, wire.PermissionDenied, "")
	}

	root.WritePolicy("lister",
		readRule("auth/token/accessors", "", "")+`path "auth/token/accessors/" { capabilities = ["list"] }`)
	root.As(token).List("auth/token/accessors?detail=true").WantError(403, wire.PermissionDenied, "")
}

func TestDetailsAreWithheldAfterReadAccessLoss(t *testing.T) {
	t.Parallel()
	root := startWithLists(t)

	token := listerToken(root)

	for _, list := range detailedLists() {
		for rules, kept := range map[string]bool{
			"": false,
			readRule(list, "b", `min_wrapping_ttl = "1m"`): false,
			readRule(list, "*", ""):                        true,
		} {
			root.WritePolicy("lister", listerRules(readRule(list, "b", "")))
			root.DoAfterRecord(audit.TypeRequest, "POST", "sys/policies/acl/lister",
				fields{"policy": listerRules(rules)})
			if resp := root.As(token).List(list + "?detail=true"); kept {
				resp.WantOK()
			} else {
				resp.WantError(403, wire.PermissionDenied, "")
			}
		}
	}
}

func TestPagesOfDetails(t *testing.T) {
	t.Parallel()
	root := startWithLists(t)

	for _, path := range []string{"team/pay/keys/b", "jwt/issuers/b"} {
		root.Post(strings.Replace(path, "keys/b", "keys/b/config", 1), fields{"deletion_allowed": true}).WantOK()
		root.Delete(path).WantOK()
	}

	for _, list := range detailedLists() {
		all := resttest.Decode[wire.Keys](root.List(list)).Keys
		for limit := 1; limit <= len(all)+1; limit++ {
			after := ""
			for want := range slices.Chunk(all, limit) {
				page := detailsOf(root.List(fmt.Sprintf("%s?detail=true&limit=%d&after=%s", list, limit, after)))
				after = want[len(want)-1]
				next := after
				if after == all[len(all)-1] {
					next = ""
				}
				resttest.WantEqual(t, list+": keys", page.Keys, want)
				resttest.WantEqual(t, list+": the size of key_info", len(page.KeyInfo), len(want))
				resttest.WantEqual(t, list+": next", page.Next, next)
			}
			root.List(list+"?detail=true&after="+after).WantError(404, wire.NotFound, "")
		}
	}

	root.List("nowhere/keys?detail=true").WantError(404, wire.UnsupportedPath, "")
}

func TestDetailIsNeverMisread(t *testing.T) {
	t.Parallel()
	root := startWithLists(t)

	for _, list := range detailedLists() {
		for _, query := range []string{
			"detail", "detail=", "detail=yes", "detail=%zz", "detail=true;limit=1", "detail=true&detail=false",
			"detail=false&detail=true",
			"detail=true&limit=0", "detail=true&limit=-1", "detail=true&limit=1001", "detail=true&limit=x",
			"detail=true&after=%zz",
		} {
			resp := root.List(list+"?"+query).
				WantStatus(400).
				WantValue("code", string(wire.BadRequest)).
				WantMessage("detail")
			resp.WantEqual("the audited Outcome", resp.Record().Outcome, audit.OutcomeRefused)
		}
		root.List(list + "?detail=true&limit=1000").WantOK()
		plain := root.List(list).WantValue("data.key_info", "").WantNoWarnings().WantAuditField("detail", "")
		off := root.List(list+"?detail=false").WantAuditField("detail", "")
		withSameID := strings.Replace(off.Body.String(), off.Value("request_id"), plain.Value("request_id"), 1)
		off.WantEqual("the body", withSameID, plain.Body.String())
	}

	root.Post("team/pay/keys/c/config", fields{"deletion_allowed": true}).WantOK()
	root.Delete("team/pay/keys/c").WantOK()

	for _, path := range []string{
		"auth/approle/role?", "jwt/issuers/acme/profiles?", "sys/policy?", "team/pay/keys?deleted=true&",
	} {
		root.List(path+"detail=true").WantOK().WantValueContains("warnings", "[detail]")
		root.List(path + "detail=false").WantOK().WantNoWarnings()
	}
}

func TestKeySummaryHasTheDefaultAndTheLatestVersion(t *testing.T) {
	t.Parallel()
	root := startWithLists(t)

	versions := func() string {
		entry := detailsOf(root.List("team/pay/keys?detail=true")).KeyInfo["b"]
		return fmt.Sprint(slices.Sorted(maps.Keys(entry["keys"].(map[string]any))), entry["version_info"])
	}

	root.Post("team/pay/keys/b/rotate", "{}").WantOK()
	if got := versions(); got != "[2] map[2:map[state:active]]" {
		t.Errorf("after a rotation: %s", got)
	}

	root.Post("team/pay/keys/b/config", fields{"rotation_lead_time": "1h"}).WantOK()
	root.Post("team/pay/keys/b/rotate", "{}").WantOK()
	if got := versions(); got != "[2 3] map[2:map[state:active] 3:map[state:pending]]" {
		t.Errorf("with a pending version: %s", got)
	}
}

func TestDetailsShowLaterRoles(t *testing.T) {
	t.Parallel()
	root := startWithLists(t)

	root.List("identity/applications?detail=true").WantOK()
	root.Post("auth/approle/role/later", fields{"application": "a"}).WantOK()
	root.List("identity/applications?detail=true").
		WantValue("data.key_info.a.roles", root.Get("identity/applications/a").Value("data.roles"))
}

func TestListsComeInPages(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, name := range []string{"a", "b", "c", "d", "e"} {
		root.Post("transit/keys/"+name, `{"type":"ed25519"}`).WantStatus(200)
	}

	for query, want := range map[string]string{
		"":                 "a b c d e",
		"&limit=2":         "a b",
		"&after=b&limit=2": "c d",
		"&after=bb":        "c d e",
		"&after=d&limit=2": "e",
		"&limit=-1":        "a b c d e",
		"&limit=0&after=":  "a b c d e",
	} {
		keys := root.Get("transit/keys?list=true" + query).WantStatus(200).Data()["keys"].([]any)
		var got []string
		for _, k := range keys {
			got = append(got, k.(string))
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%q: %v, want %s", query, got, want)
		}
	}

	root.Get("transit/keys?list=true&after=e").WantStatus(404)
	root.Get("transit/keys?list=true&limit=x").WantStatus(400)
}
