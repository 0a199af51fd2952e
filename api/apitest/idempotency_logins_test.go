package apitest_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/testca"
)

// prepareLoginMethod enables the method of a path below auth/TYPE/ at auth/<name>. It returns the path at
// that mount, and a valid body.
func prepareLoginMethod(t *testing.T, n *apitest.Node, name, path string, deleting bool) (string, object) {
	t.Helper()
	typ, rest, _ := strings.Cut(strings.TrimPrefix(path, "auth/"), "/")
	n.Must("sys/auth/"+name, object{"type": typ})
	word, _, _ := strings.Cut(rest, "/")
	ca := testca.Root(t, "CA")
	body := map[string]object{
		"cert/config": {"disable_binding": true}, "cert/certs": {"certificate": ca.PEM()}, "cert/crls": {"crl": ca.CRL(t)},
		"kubernetes/config": {"kubernetes_host": "https://kubernetes.example"}, // a write does not connect
		"kubernetes/role":   {"bound_service_account_names": "web", "bound_service_account_namespaces": "shop", "audience": "signet"},
	}[typ+"/"+word]
	if path = "auth/" + name + "/" + rest; deleting {
		n.Must(path, body)
	}
	return path, body
}
