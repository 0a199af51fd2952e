package wire

import (
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
)

func TestClientReplaces(t *testing.T) {
	t.Parallel()
	old := OAuthClientData{Name: "shop", OAuthClient: OAuthClient{
		GrantTypes: []string{GrantAuthorizationCode}, Profiles: []string{"a", "b"}, AuthMethod: AuthSecretBasic,
		AppRole: "shop", DPoPBound: BoolOf(true),
	}}
	const same = `"profiles":["b","a","c"],"dpop_bound_access_tokens":true`
	for body, want := range map[string]string{
		same: "",
		same + `,"token_endpoint_auth_method":"client_secret_post"`: "",
		same + `,"token_endpoint_auth_method":"none"`:               "token_endpoint_auth_method",
		same + `,"grant_types":["refresh_token"],"approle":"other"`: "grant_types approle",
		`"profiles":["a"]`: "profiles dpop_bound_access_tokens",
	} {
		var next OAuthClient
		if err := json.Unmarshal([]byte("{"+body+"}"), &next); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(next.Replaces(old), " "); got != want {
			t.Errorf("%s replaces %q, want %q", body, got, want)
		}
	}
}
