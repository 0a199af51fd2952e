package apitest_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/mockissuer"
)

// prepareJWTLogin enables the method of path at auth/<name>. It returns path at that mount, and a valid body.
func prepareJWTLogin(t *testing.T, n *apitest.Node, name, path string, deleting bool) (string, object) {
	t.Helper()
	typ, rest, _ := strings.Cut(strings.TrimPrefix(path, "auth/"), "/")
	n.Must("sys/auth/"+name, object{"type": typ})
	body := object{"role_type": "jwt", "user_claim": "sub", "bound_audiences": mockissuer.Audience, "bound_subject": mockissuer.Subject}
	if rest == "config" {
		issuer := mockissuer.Start(t)
		body = object{"bound_issuer": issuer.URL, "jwt_validation_pubkeys": issuer.PublicKey()}
	}
	if path = "auth/" + name + "/" + rest; deleting {
		n.Must(path, body)
	}
	return path, body
}
