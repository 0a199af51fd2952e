//go:build slow

package foreign

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestWarningIfAuthMethodTrustsTheIss(t *testing.T) {
	t.Parallel()
	provider := mockissuer.Start(t)
	n := apitest.New(t, apitest.Settings("outbound { allow_loopback = true }"))
	claim := func(token, iss string) apitest.Reply {
		return apitest.WantStatus(t, n.Post("jwt/foreign/team", token, object{
			"issuer":   []string{iss},
			"jwks_url": provider.URL + "/jwks",
			"algs":     []string{"ES256"},
			"audience": []string{"api"},
			"subject":  "team:{{sub}}",
			"max_ttl":  "1h",
		}), 200)
	}

	config := object{"bound_issuer": "https://ci.example", "jwt_validation_pubkeys": provider.PublicKey()}
	n.Must("sys/auth/ci", object{"type": "jwt"})
	n.Must("auth/ci/config", config)
	unrelated := fmt.Sprint(claim(n.Root(), "https://other.example").At("warnings"))
	if strings.Contains(unrelated, "auth method") {
		t.Errorf("unexpected warning: %s", unrelated)
	}

	apitest.WantWarning(t, claim(n.Root(), "https://ci.example/"), "the auth method at auth/ci trusts")
	team := n.Allow("team", "jwt/foreign/team", "update")
	apitest.WantWarning(t, claim(team, "https://ci.example"), "an auth method trusts")
	apitest.WantWarning(t, n.Must("auth/ci/config", config), "a foreign issuer has the same iss")

	pair := object{"jwks_url": provider.URL + "/jwks", "bound_issuer": "https://pair.example"}
	n.Must("sys/auth/pairs", object{"type": "jwt"})
	n.Must("auth/pairs/config", object{"jwks_pairs": []object{pair}})
	apitest.WantWarning(t, claim(n.Root(), "https://pair.example"), "auth/pairs trusts")

	n.Must("sys/auth/pods", object{"type": "kubernetes"})
	n.Must("auth/pods/config", object{"kubernetes_host": provider.URL, "disable_local_ca_jwt": true})
	apitest.WantWarning(t, claim(n.Root(), "https://kubernetes.default.svc.cluster.local"), "auth/pods trusts")
}
