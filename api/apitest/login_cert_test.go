package apitest_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/testca"
)

// prepareCertLogin enables the method cert at auth/<name>. It returns path at that mount, and a valid body.
func prepareCertLogin(t *testing.T, n *apitest.Node, name, path string, deleting bool) (string, object) {
	t.Helper()
	n.Must("sys/auth/"+name, object{"type": "cert"})
	rest := strings.TrimPrefix(path, "auth/cert/")
	word, _, _ := strings.Cut(rest, "/")
	ca := testca.Root(t, "CA")
	body := map[string]object{"config": {"disable_binding": true}, "certs": {"certificate": ca.PEM()}, "crls": {"crl": ca.CRL(t)}}[word]
	if path = "auth/" + name + "/" + rest; deleting {
		n.Must(path, body)
	}
	return path, body
}
