package applycmd

import (
	"strings"
	"testing"
)

func TestWidening(t *testing.T) {
	t.Parallel()
	const jwt = "role_type = \"jwt\"\nuser_claim = \"sub\"\n"
	const k8s = "kubernetes_host = \"https://k\"\n"
	const key, cert, issuer = "type = \"ed25519\"\n", "certificate = \"c\"\n", "issuer = \"https://i\"\n"
	const foreign = issuer + "jwks_url = \"https://i\"\nalgs = [\"ES256\"]\nsubject = \"i:{{sub}}\"\nmax_ttl = 60\n"
	const absent = "absent"
	for _, tt := range []struct {
		block, before, after string
		widens               bool
	}{
		{`role "a"`, `token_policies = ["a"]`, `token_policies = ["a", "b"]`, true},
		{`role "a"`, `token_policies = ["a", "b"]`, `token_policies = ["a"]`, true}, // b may deny something
		{`role "a"`, ``, `token_no_default_policy = true`, true},
		{`role "a"`, ``, `token_bound_cidrs = ["10.0.0.0/8"]`, false},
		{`role "a"`, `token_bound_cidrs = ["10.0.0.0/8"]`, ``, true},
		{`role "a"`, `token_max_ttl = "1h"`, `token_max_ttl = "1m"`, false},
		{`role "a"`, `token_max_ttl = "1h"`, ``, true},
		{`role "a"`, ``, `token_max_ttl = "1h"`, false},
		{`role "a"`, ``, `token_ttl = "1h"`, true}, // the method's default may be shorter
		{`role "a"`, ``, `token_max_ttl = "500ms"`, true},
		{`role "a"`, ``, `bind_secret_id = false`, true},
		{`role "a"`, `bind_secret_id = false`, ``, false},
		{`role "ci/a"`, jwt, jwt + `bound_subject = "x"`, false},
		{`role "ci/a"`, jwt + `bound_subject = "y"`, jwt + `bound_subject = "x"`, true},
		{`role "ci/a"`, jwt, jwt + `bound_audiences = ["x"]`, true}, // without any, only tokens without aud pass
		{`role "ci/a"`, jwt, jwt + `oidc_scopes = ["groups"]`, true},
		{`role "cert/a"`, cert, cert + `allowed_dns_sans = ["a"]`, false},
		{`role "cert/a"`, cert, cert + `allowed_metadata_extensions = ["1.2.3"]`, true},
		{`role "cert/a"`, cert + `required_extensions = ["1.2.3:a"]`, cert, true},
		{`token_role "a"`, ``, `allowed_policies = ["admin"]`, true},
		{`token_role "a"`, `allowed_policies = ["a", "b"]`, `allowed_policies = ["a"]`, true},
		{`token_role "a"`, `disallowed_policies = ["admin"]`, ``, true},
		{`token_role "a"`, `path_suffix = "one"`, `path_suffix = "two"`, true},
		{`auth "token"`, `type = "token"`, "type = \"token\"\nmax_lease_ttl = \"1h\"", false},
		{`auth "token"`, `type = "token"`, "type = \"token\"\nmax_lease_ttl = \"33d\"", true},
		{`auth_config "ci"`, `jwks_url = "https://a"`, `jwks_url = "https://b"`, true},
		{`auth_config "ci"`, `jwks_pairs = [{jwks_url = "https://a"}]`, `jwks_pairs = [{jwks_url = "https://b"}]`, true},
		{`auth_config "k8s"`, k8s + `issuer = "a"`, k8s + `issuer = "b"`, true},
		{`auth_config "k8s"`, k8s, k8s + `disable_iss_validation = false`, false},
		{`auth_config "k8s"`, k8s + `token_reviewer_jwt_env = "A"`, k8s + "token_reviewer_jwt_env = \"B\"\ndisable_iss_validation = false", true},
		{`profile "a/p"`, ``, `claims = { forced = { role = "admin" } }`, true},
		{`profile "a/p"`, `scopes = ["a"]`, ``, false},
		{`profile "a/p"`, `audience = ["a"]`, ``, true},
		{`profile "a/p"`, `ttl = "5m"`, `ttl = "1h"`, true},
		{`profile "a/p"`, ``, `claims = { allowed = [] }`, false},
		{`profile "a/p"`, `claims = { allowed = [] }`, ``, true},
		{`profile "a/p"`, ``, `claims = { schema = { type = "object" } }`, false},
		{`profile "a/p"`, ``, `format = "opaque"`, false},
		{`profile "a/p"`, `format = "opaque"`, ``, true},
		{`profile "a/p"`, `scope_format = "list"`, ``, true},
		{`client "a/c"`, `profiles = ["a", "b"]`, `profiles = ["a"]`, false},
		{`client "a/c"`, `profiles = ["a", "b"]`, `profiles = ["b", "a"]`, true},
		{`client "a/c"`, `profiles = ["a", "b"]`, `profiles = ["b"]`, true},
		{`foreign_issuer "a"`, foreign + `audience = ["a", "b"]`, foreign + `audience = ["a"]`, false},
		{`foreign_issuer "a"`, foreign + `audience = ["a", "b"]`, foreign + `audience = ["c"]`, true},
		{`issuer "a"`, issuer, issuer + `jwks_max_age = "24h"`, true}, // verifiers keep a compromised key for longer
		{`issuer "a"`, issuer, issuer + `leeway = 0`, false},
		{`issuer "a"`, issuer + `leeway = 0`, issuer + `leeway = 1`, true},
		{`rate_limit "a"`, "rate = 5\ninterval = \"1500ms\"", `rate = 5`, true},
		{`rate_limit "a"`, `rate = 5`, `rate = 4`, false},
		{`rate_limit "a"`, `rate = 5`, `rate = 6`, true},
		{`application "a"`, ``, `owner = "x"`, true},
		{`application "a"`, ``, `description = "x"`, false},
		{`application "a"`, `policies = ["a", "b"]`, `policies = ["a"]`, true},
		{`key "a"`, key, key + `owner = "x"`, false},
		{`key "a"`, key + `auto_rotate_period = "1d"`, key, true},

		{`key "a"`, absent, key + `auto_rotate_period = "1d"`, false},
		{`key "a"`, absent, key + `deletion_allowed = true`, true},
		{`mount "a"`, absent, ``, false},
		{`mount "a"`, absent, `disable_upsert = false`, true},
		{`mount "a"`, absent, `deletion_grace_period = 0`, true},
		{`auth "a"`, absent, "type = \"jwt\"\nmax_lease_ttl = \"3650d\"", true},
		{`issuer "a"`, absent, issuer, false},
		{`application "a"`, absent, `policies = ["admin"]`, true},
		{`role "a"`, absent, ``, true},
		{`rate_limit "a"`, absent, `rate = 5`, false},

		{`role "a"`, ``, absent, false},
		{`policy "a"`, `policy = "x"`, absent, true},
		{`rate_limit "a"`, `rate = 5`, absent, true},
		{`foreign_issuer "a"`, foreign + `audience = ["a"]`, absent, true},
	} {
		read := func(body string) *object {
			if body == absent {
				return nil
			}
			objects, err := load(t, tt.block+" {\n"+body+"\n}")
			if err != nil {
				t.Fatal(err)
			}
			return objects[0]
		}
		ch := &change{object: read(tt.after), old: read(tt.before)}
		if ch.object == nil {
			ch = &change{object: ch.old, remove: true}
		}
		if !ch.remove && !ch.compare() || ch.widens() != tt.widens {
			t.Errorf("%s from %s to %s: changed %v, widens %t", tt.block, tt.before, tt.after, ch.names, ch.widens())
		}
	}
}

// A setting or a type of block that a later release adds is marked, whatever its name suggests.
func TestWhatNoRuleKnowsWidens(t *testing.T) {
	t.Parallel()
	values := []any{nil, true, 1, 2, "a", []string{"a"}, []string{"a", "b"}}
	future := &kind{block: "future"}
	for _, k := range append(kinds(), future) {
		for _, name := range []string{"future", "allowed_futures", "future_cidrs", "claims.future", "encrypt.future"} {
			with := func(value any) *object {
				o := &object{id: id{block: k.block}, kind: k, settings: settings{}}
				if value != nil {
					o.settings[name] = encode(value)
				}
				return o
			}
			for i, before := range values {
				for j, after := range values {
					ch := &change{object: with(after), names: []string{name}}
					if i != j { // otherwise, it is a creation
						ch.old = with(before)
					}
					if ch.widening = widening(ch); !ch.widens() {
						t.Errorf("%s of %s from %v to %v is not marked", name, k.block, before, after)
					}
				}
			}
		}
	}
	o := &object{id: id{block: "future"}, kind: future}
	if !(&change{object: o}).widens() || !(&change{object: o, remove: true}).widens() {
		t.Error("creating or removing a new type of block is not marked")
	}
}

// A name that matches no setting would apply to whatever gets that name later.
func TestKindsNameExistingSettings(t *testing.T) {
	t.Parallel()
	for _, k := range kinds() {
		names, _ := safeToCreate(k.block)
		for _, name := range append(strings.Fields(names), k.required...) {
			if !k.has(name) {
				t.Errorf("%s has no setting %s", k.block, name)
			}
		}
		for name := range k.fields {
			if group, _, nested := strings.Cut(name, "."); nested != (id{block: k.block}).hasGroup(group) {
				t.Errorf("hasGroup is wrong about %s of %s", group, k.block)
			}
		}
	}
}
