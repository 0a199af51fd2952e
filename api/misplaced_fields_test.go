package api

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestIneffectiveFieldsGetWarning(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const appRole, tokenRole = "auth/approle/role/r", "auth/token/roles/r"
	for _, c := range []struct {
		path, body string
		status     int
		want       string // expected warning, or "" for none
	}{
		{appRole, `{"token_policies":["default"],"policies":"default","token_period":60,"period":"1m"}`, 204, ""},
		{appRole, `{"token_policies":["default"],"policies":["other"]}`, 200, "ignored policies:"},
		{appRole, `{"token_policies":["default"],"policies":[]}`, 204, "ignored policies:"},
		{appRole, `{"secret_id_bound_cidrs":"","bound_cidr_list":"10.0.0.0/8"}`, 200, "ignored bound_cidr_list:"},
		{tokenRole, `{"token_bound_cidrs":[],"bound_cidrs":"10.0.0.0/8"}`, 200, "ignored bound_cidrs:"},
		{tokenRole, `{"token_explicit_max_ttl":0,"explicit_max_ttl":60}`, 200, "ignored explicit_max_ttl:"},
		{tokenRole, `{"token_period":60,"period":0}`, 204, "ignored period:"},
		{tokenRole, `{"period":60}`, 204, ""},
		{appRole + "/period", `{"period":60}`, 204, ""},
		{appRole + "/period", `{"token_period":30,"period":60}`, 200, "ignored period:"},
		{appRole + "/token-ttl", `{"token_ttl":5,"token_max_ttl":10}`, 200, "ignored token_max_ttl:"},
		{appRole + "/token-ttl", `{"token_ttl":5,"application":"","token_num_uses":0,"bind_secret_id":true}`, 200, "ignored bind_secret_id:"},
		{appRole + "?token_ttl=7&other=1", "", 200, "belong in the body: [token_ttl]"},
		{appRole + "?other=1", `{"token_ttl":0}`, 204, "[other]"},
	} {
		w := do(s, "POST", "/v1/"+c.path, rootToken, c.body)
		said := w.Body.String() + w.Header().Get(wire.HeaderWarning)
		if w.Code != c.status || !says(t, said, c.want) || c.want == "" && said != "" {
			t.Errorf("%s %s: %d %s, want %d %q", c.path, c.body, w.Code, said, c.status, c.want)
		}
	}
}
