package kubeauth_test

import (
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

func TestSettingsAreRefusedOrWarnedOf(t *testing.T) {
	f := newFixture(t)
	const selector = "bound_service_account_namespace_selector"
	encoded := base64.StdEncoding.EncodeToString([]byte(jwt(nil) + "\n"))
	for _, c := range []struct {
		write            func(object) (*node.Call, error)
		changes          object
		refusal, warning string
	}{
		{f.writeConfig, object{"kubernetes_host": ""}, "no host provided", ""},
		{f.writeConfig, object{"kubernetes_host": "cluster.example:6443"}, "begins with https://", ""},
		{f.writeConfig, object{"kubernetes_host": "http://cluster.example"}, "must begin with https://", ""},
		{f.writeConfig, object{"kubernetes_host": "https://cluster.example?a"}, "a query", ""},
		{f.writeConfig, object{"issuer": jwt(nil)}, "looks like a token", ""},
		{f.writeConfig, object{"kubernetes_ca_cert": base64.StdEncoding.EncodeToString([]byte(f.ca))}, "decoded from base64", ""},
		{f.writeConfig, object{"token_reviewer_jwt": "one\ntwo three"}, "must be one token", ""},
		{f.writeConfig, object{"token_reviewer_jwt": jwt(object{"exp": 1600000000})}, "token_reviewer_jwt expired at", ""},
		{f.writeConfig, object{"token_reviewer_jwt": encoded}, "is still in base64", ""},
		{f.writeConfig, object{"token_reviewer_jwt": encoded[:76] + "\n" + encoded[76:]}, "is still in base64", ""},
		{f.writeConfig, object{"token_reviewer_jwt": "<your reviewer JWT>"}, "is a placeholder", ""},
		{f.writeConfig, object{"token_reviewer_jwt": "$SA_JWT_TOKEN"}, "is a placeholder", ""},
		{f.writeConfig, object{"token_reviewer_jwt": "{{ .Values.token }}"}, "is a placeholder", ""},
		{f.writeConfig, object{"token_reviewer_jwt": "@/var/run/secrets/kubernetes.io/serviceaccount/token"}, "is a placeholder", ""},
		{f.writeConfig, object{"token_reviewer_jwt": "kubeconfig-u-abc:static"}, "", "is not a JWT"},
		{f.writeConfig, object{"token_reviewer_jwt": jwt(nil)[:60]}, "", "is not a JWT"},
		{f.writeConfig, object{"pem_keys": "sa.pub"}, "pem_keys", ""},
		{f.writeConfig, object{"disable_iss_validation": false}, "", "no effect without issuer"},
		{f.writeConfig, object{"issuer": "https://cluster.example"}, "", "issuer has no effect"},
		{f.writeConfig, object{"token_reviewer_jwt": jwt(nil)}, "", "token_reviewer_jwt expires at"},
		{f.writeConfig, object{"token_reviewer_jwt": nil}, "", "each caller's token is used for its own TokenReview"},

		{f.writeRole, object{"audience": ""}, "projected serviceAccountToken", ""},
		{f.writeRole, object{"audience": jwt(nil)}, "looks like a token", ""},
		{f.writeRole, object{"audience": strings.Repeat("x", 5000)}, "limited to", ""},
		{f.writeRole, object{"bound_service_account_names": ""}, `"bound_service_account_names" can not be empty`, ""},
		{f.writeRole, object{"bound_service_account_namespaces": ""}, `"bound_service_account_namespaces" can not be empty`, ""},
		{f.writeRole, object{"bound_service_account_namespaces": "*,shop"}, `can not mix "*"`, ""},
		{f.writeRole, object{"alias_name_source": "name"}, "invalid alias_name_source", ""},
		{f.writeRole, object{selector: "matchLabels:\n  team: shop"}, "YAML is not supported", ""},
		{f.writeRole, object{"bound_service_account_names": "shop:web"}, "", "matches nothing"},
		{f.writeRole, object{"bound_service_account_names": "*"}, "", `bound_service_account_names now allows "*"`},
		{f.writeRole, object{selector: `{"matchLabels": {"a": "b"}}`}, "", "bound_service_account_namespaces now allows"},
	} {
		call, err := c.write(c.changes)
		if (err == nil) != (c.refusal == "") || err != nil && (!errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), c.refusal) || strings.Contains(err.Error(), "eyJ")) {
			t.Errorf("%v, want %q", err, c.refusal)
		}
		if got := strings.Join(call.Warned(), "; "); !strings.Contains(got, c.warning) {
			t.Errorf("warnings %q, want %q", got, c.warning)
		}
	}
	if _, err := f.writeConfig(object{"use_annotations_as_alias_metadata": true}); !says(err, errs.Unsupported, "aliases") {
		t.Errorf("annotations: %v", err)
	}
}

func TestShortLivedReviewerNeedsAction(t *testing.T) {
	f := newFixture(t)
	for life, needsAction := range map[time.Duration]bool{time.Hour: true, 365 * 24 * time.Hour: false} {
		c, err := f.writeConfig(object{"token_reviewer_jwt": jwt(object{"exp": time.Now().Add(life).Unix()})})
		if err != nil || len(c.Warned(errs.Normal)) != 0 || len(c.Warned(errs.Minor, errs.NeedsAction)) != 1 || (c.Warned(errs.NeedsAction) != nil) != needsAction {
			t.Errorf("%s: got %v, %q in the body, %q in a header, and NeedsAction %t", life, err, c.Warned(errs.Normal), c.Warned(errs.Minor, errs.NeedsAction), c.Warned(errs.NeedsAction) != nil)
		}
	}
}

func TestSettingsAreReadBack(t *testing.T) {
	f := newFixture(t)
	if _, err := f.KubeAuth.ReadConfig(f.RootCall("auth/k8s/config")); !says(err, errs.NotFound, "") {
		t.Errorf("before a write: %v", err)
	}
	for _, token := range []any{reviewer, nil} {
		f.must(f.writeConfig(object{"token_reviewer_jwt": token}))
		k, err := f.KubeAuth.ReadConfig(f.RootCall("auth/k8s/config"))
		if err != nil || k.KubernetesHost != f.server.URL || k.KubernetesCACert != f.ca || k.TokenReviewerJWTSet != (token != nil) || !k.DisableIssValidation {
			t.Errorf("%+v, %v", k, err)
		}
	}
	f.must(f.writeRole(object{"audience": nil, "bound_service_account_names": nil, "token_ttl": 60}))
	r, err := f.KubeAuth.ReadRole(f.RootCall("auth/k8s/role/web"), "web")
	if err != nil || r.Audience != "signet" || !slices.Equal(r.BoundServiceAccountNames, []string{"w*"}) || r.AliasNameSource != "serviceaccount_uid" || r.TokenTTL != 60 {
		t.Errorf("%+v, %v", r, err)
	}
}
