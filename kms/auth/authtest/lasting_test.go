package authtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestNeverExpiringCredentials(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	secrets := []string{n.Root}
	create := func(parent, name string, req auth.TokenRequest) string {
		req.DisplayName = name
		token, _, err := n.Auth.CreateToken(t.Context(), n.Call(parent, "POST", "auth/token/create"), req)
		n.Succeeds(err)
		secrets = append(secrets, token.Reveal())
		return token.Reveal()
	}
	writeRole := func(name, body string) string {
		var req wire.AppRoleRequest
		n.Succeeds(json.Unmarshal([]byte(body), &req))
		secrets = append(secrets, n.Role(name, req))
		return secrets[len(secrets)-1]
	}
	expect := func(want ...string) {
		t.Helper()
		found := n.Auth.NeverExpiring(n.RootCall("sys/audit/inventory"))

		var got []string
		for _, c := range found.Credentials {
			got = append(got, fmt.Sprint(c.Kind, " ", c.Name, " ", c.UsesLeft))
		}
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("credentials (-want +got):\n%s", diff)
		}

		text := fmt.Sprintf("%+v", found)
		if i := slices.IndexFunc(secrets, func(secret string) bool { return strings.Contains(text, secret) }); i >= 0 {
			t.Errorf("the list contains secret %d", i)
		}
	}

	create(n.Root, "forever", auth.TokenRequest{})
	create(n.Root, "periodic", auth.TokenRequest{Period: time.Hour})
	create(n.Root, "capped", auth.TokenRequest{Period: time.Hour, ExplicitMax: 9 * time.Hour})
	create(n.Root, "fixed", auth.TokenRequest{Period: time.Hour, NotRenewable: true})
	brief := create(n.Root, "brief", auth.TokenRequest{TTL: time.Hour})
	create(brief, "child", auth.TokenRequest{Period: time.Hour})

	writeRole("open", `{"bind_secret_id":false,"secret_id_bound_cidrs":"10.0.0.0/8"}`)
	roleID := writeRole("shop", `{"token_period":"9h"}`)
	n.SecretID("shop", approle.SecretIDRequest{TTL: new(time.Hour)})
	secretID, _ := n.SecretID("shop", approle.SecretIDRequest{
		Uses:     new(int64(3)),
		Metadata: map[string]string{"note": "private"},
	})
	token, _, err := n.Login(roleID, secretID)
	n.Succeeds(err)
	secrets = append(secrets, secretID, token, "private")

	always := []string{
		"role_id auth/approle/open 0", "secret_id auth/approle/shop 2", "token root 0", "token token-forever 0",
	}
	expect(append([]string{"periodic_token approle 0", "periodic_token token-periodic 0"}, always...)...)

	// One token expires, and the other is renewed under its role's current settings.
	n.AdvanceTime(2 * time.Hour)
	writeRole("shop", `{"token_period":0}`)
	expect(always...)
}
