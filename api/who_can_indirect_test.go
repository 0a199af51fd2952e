package api

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
)

// policy writes a policy from pairs of a path and its comma-separated capabilities.
func (w accessWorld) policy(name string, rules ...string) {
	var text string
	for rule := range slices.Chunk(rules, 2) {
		text += fmt.Sprintf("path %q { capabilities = %s }\n", rule[0], mustMarshal(w.t, strings.Split(rule[1], ",")))
	}
	w.write("sys/policies/acl/"+name, fmt.Sprintf(`{"policy":%q}`, text))
}

func TestWhoCanListsTokenCreators(t *testing.T) {
	t.Parallel()
	w, objects := newAccessWorld(t)
	w.policy("sign", "transit/sign/web", "update")
	w.policy("deny", "transit/sign/web", "deny")
	w.policy("create", "auth/token/create", "update")
	w.policy("sudo", "auth/token/create", "sudo")
	w.policy("near", "auth/token/create/signer", "update")
	w.policy("far", "auth/token/create/relay", "update")
	w.write("auth/token/roles/signer", `{"allowed_policies":"sign,far"}`)
	w.write("auth/token/roles/relay", `{"allowed_policies":"near"}`)
	w.write("auth/token/roles/batch",
		`{"allowed_policies":"near","token_type":"batch","orphan":true,"renewable":false}`)
	w.write("auth/token/roles/split", `{"allowed_policies":"create,sudo"}`)
	for name, body := range map[string]string{
		"drops-deny": `{"token_policies":"sign,deny,create"}`,
		"chain":      `{"token_policies":"far"}`,
		"direct":     `{"token_policies":"sign,create"}`,
		"harmless":   `{"token_policies":"create"}`,
		"batch":      `{"token_policies":"near","token_type":"batch"}`,
		"limited":    `{"token_policies":"near","token_num_uses":3}`,
	} {
		w.write("auth/approle/role/"+name, body)
	}
	createdToken(t, w.s, `{"policies":["far"]}`)
	createdToken(t, w.s, `{"policies":["far"],"num_uses":2}`)

	found := w.whoCan(objects[0])
	got := map[string]string{}
	for _, e := range found.Indirect {
		got[e.Kind+" "+e.Name] = fmt.Sprint(e.Operations, e.Via)
	}
	want := map[string]string{
		"policy far":      "[sign] [auth/token/create/relay]",
		"policy near":     "[sign] [auth/token/create/signer]",
		"role chain":      "[sign] [auth/token/create/relay]",
		"role drops-deny": "[sign] [auth/token/create]",
		"role relay":      "[sign] [auth/token/create/signer]",
		"role split":      "[sign] [auth/token/create]",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("indirect access (-want +got):\n%s", diff)
	}
	if found.Tokens.Indirect != 1 {
		t.Errorf("%d tokens have indirect access, want 1", found.Tokens.Indirect)
	}
}

func TestWhoCanFindsAPairOfPoliciesBehindADeny(t *testing.T) {
	t.Parallel()
	w, objects := newAccessWorld(t)
	for _, capability := range []string{"update", "sudo", "deny"} {
		w.policy(capability, "transit/keys/web/approval-rule", capability)
	}
	w.write("auth/token/roles/all", `{"allowed_policies":"update,sudo,deny"}`)

	if got := operationsOf(w.whoCan(objects[0]).Roles, "all"); !slices.Equal(got, []string{"manage"}) {
		t.Errorf("the role has %v, want manage", got)
	}
}

// signsEventually reports whether the token or a descendant can sign. It tries every set of the policies a, b, and c.
func (w accessWorld) signsEventually(token string, paths []string, seen map[string]bool) bool {
	if w.allows(accessRequest{method: "POST", path: "transit/sign/web"}, token) {
		return true
	}

	for _, path := range paths {
		for _, set := range []string{"a", "b", "c", "a,b", "a,c", "b,c", "a,b,c"} {
			if seen[set] {
				continue
			}
			r := do(w.s, "POST", "/v1/"+path, token, fmt.Sprintf(`{"policies":%q}`, set))
			if r.Code != 200 {
				continue
			}

			var child struct {
				Auth wire.Auth `json:"auth"`
			}
			if err := json.Unmarshal(r.Body.Bytes(), &child); err != nil {
				w.t.Fatal(err)
			}
			seen[set] = true
			if w.signsEventually(child.Auth.ClientToken.Reveal(), paths, seen) {
				return true
			}
		}
	}
	return false
}

func TestWhoCanAgreesWithTokenCreation(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(options ...string) string { return options[random.IntN(len(options))] }

	w, objects := newAccessWorld(t)
	w.write("auth/token/roles/listed", `{"allowed_policies_glob":"c*"}`)
	w.write("auth/token/roles/open", `{"disallowed_policies":"a"}`)
	w.write("auth/approle/role/job", `{"token_policies":"a,b"}`)
	token := createdToken(t, w.s, `{"policies":["a","b"]}`)
	paths := []string{
		"auth/token/create", "auth/token/create-orphan", "auth/token/create/listed", "auth/token/create/open",
	}

	for round := range 60 {
		for _, name := range []string{"a", "b", "c"} {
			w.policy(name,
				"transit/sign/web", pick("update", "deny", "read"),
				pick(paths...), pick("update", "update", "sudo", "update,sudo", "deny"),
				"auth/token/create*", pick("update", "read", "read", "read"))
		}

		found := w.whoCan(objects[0])
		indirect := slices.ContainsFunc(found.Indirect, func(e wire.IndirectAccess) bool { return e.Name == "job" })
		listed := indirect || operationsOf(found.Roles, "job") != nil
		if signs := w.signsEventually(token, paths, map[string]bool{}); listed != signs {
			t.Errorf("round %d: the lookup says %t, and requests say %t", round, listed, signs)
		}
	}
}
