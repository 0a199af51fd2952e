package authtest

import (
	"context"
	"maps"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/test/harness/testca"
)

// exemptRoleFields maps each role field that isn't a binding to the reason. Fields that are tagged api:"compat" are
// older names or have no effect, so they need no entry.
var exemptRoleFields = map[string]string{
	"application":             "describes the token",
	"token_ttl":               "describes the token",
	"token_max_ttl":           "describes the token",
	"token_explicit_max_ttl":  "describes the token",
	"token_period":            "describes the token",
	"token_policies":          "describes the token",
	"token_no_default_policy": "describes the token",
	"token_num_uses":          "describes the token",
	"token_type":              "describes the token",

	"user_claim":                  "describes the account",
	"user_claim_json_pointer":     "describes the account",
	"groups_claim":                "describes the account",
	"claim_mappings":              "describes the account",
	"oidc_scopes":                 "describes the account",
	"alias_name_source":           "describes the account",
	"display_name":                "describes the account",
	"allowed_metadata_extensions": "describes the account",

	"clock_skew_leeway":     "limits when an account logs in, not which one",
	"expiration_leeway":     "limits when an account logs in, not which one",
	"not_before_leeway":     "limits when an account logs in, not which one",
	"max_age":               "limits when an account logs in, not which one",
	"allowed_redirect_uris": "limits where an account logs in, not which one",
}

// A binding is a condition that a login must meet. Signet recognizes most bindings by their widens tag, and this test
// fails if a new field lacks it. For each method, it has a role, and for each binding a value that allows other logins.
func TestEveryRoleFieldIsABindingOrExempt(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)

	checkBindings(n, "jwt", n.JWTAuth["jwt"].WriteRole, object{
		"role_type":             "jwt",
		"user_claim":            "sub",
		"allowed_redirect_uris": "https://signet.example/callback",
		"bound_audiences":       "a",
		"bound_subject":         "a",
		"bound_claims":          object{"team": "a*"},
	}, object{
		"role_type":         "oidc",
		"audience_claim":    "azp",
		"bound_audiences":   "b",
		"bound_subject":     "b",
		"bound_claims":      object{"team": "b"},
		"bound_claims_type": "glob",
	})

	checkBindings(n, "kubernetes", n.KubeAuth.WriteRole, object{
		"audience":                         "a",
		"bound_service_account_names":      "a",
		"bound_service_account_namespaces": "a",
	}, object{
		"audience":                                 "b",
		"bound_service_account_names":              "b",
		"bound_service_account_namespaces":         "b",
		"bound_service_account_namespace_selector": `{"matchLabels":{"team":"b"}}`,
	})

	certRole := func(name string) object {
		return object{
			"certificate":                  testca.Root(t, name).PEM(),
			"allowed_names":                name,
			"allowed_common_names":         name,
			"allowed_dns_sans":             name + ".example",
			"allowed_email_sans":           name + "@example.com",
			"allowed_uri_sans":             "spiffe://example/" + name,
			"allowed_organizational_units": name,
			"allowed_organizations":        name,
			"required_extensions":          "1.2.3.4:" + name,
		}
	}
	checkBindings(n, "cert", n.CertAuth.WriteRole, certRole("a"), certRole("b"))
}

// checkBindings changes one field of role at a time to its value in looser, and expects Signet to notice.
func checkBindings[Request any](
	n *kmstest.Node, method string, writeRole func(context.Context, *node.Call, string, Request) error,
	role, looser object,
) {
	role["token_bound_cidrs"] = "10.0.0.0/24"
	looser["token_bound_cidrs"] = "10.0.0.0/8"

	ref := mount.Ref{Kind: mount.AuthMethods, Path: method}
	enable := requestFrom[wire.EnableMountRequest](n, object{"type": method})
	n.Succeeds(n.Mounts.Enable(n.T.Context(), n.RootCall("sys/auth/"+method), ref, enable))

	roles := "auth/" + method + "/role/"
	if method == "cert" {
		roles = "auth/cert/certs/"
	}
	write := func(name string, body object) (warnings string) {
		c := n.RootCall(roles + name)
		n.Succeeds(writeRole(n.T.Context(), c, name, requestFrom[Request](n, body)))
		return strings.Join(c.Warned(), "\n")
	}

	for _, field := range settings.For[Request]() {
		if field.Compat || exemptRoleFields[field.Name] != "" {
			continue
		}
		value, isBinding := looser[field.Name]
		if !isBinding {
			n.T.Errorf("%s: %s needs a looser value in this test, or an entry in exemptRoleFields", method, field.Name)
			continue
		}

		write(field.Name, role)
		changed := maps.Clone(role)
		changed[field.Name] = value
		if got := write(field.Name, changed); !strings.Contains(got, "allow more logins") {
			n.T.Errorf("%s: loosening %s gave the warnings %q, want one about more logins; check its widens tag",
				method, field.Name, got)
		}
	}
}

func requestFrom[Request any](n *kmstest.Node, body object) (req Request) {
	text, err := json.Marshal(body)
	n.Succeeds(err)
	n.Succeeds(json.Unmarshal(text, &req))
	return req
}
