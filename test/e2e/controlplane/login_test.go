//go:build slow

package controlplane_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestLoginByCertificate(t *testing.T) {
	h := newHost(t, 1, "setpriv")
	n := h.signet.Nodes[0]
	n.AskForClientCertificates()
	n.Restart()
	h.signet.Unseal(n)
	h.signet.Settle()
	h.shell(`signet key create kube-sa --type ecdsa-p256; signet apply -f signet.hcl --yes
		signet tls ca --dir clients; signet tls cert host host.example --client --dir clients; signet tls cert other other.example --client --dir clients
		signet auth enable cert --path hosts
		signet auth cert role write kube --mount hosts --certificate-file clients/ca.crt --allowed-dns-san host.example --application signet-kube
		cp clients/other.crt login.crt; cp clients/other.key login.key`)
	c := container{Command: []string{h.path("bin/signet-kube"), "--signing-key=kube-sa", "--encryption-key=kube-secrets", "--refresh=1s"}}
	c.LivenessProbe.HTTPGet.Path = "/livez"
	for _, setting := range []string{
		"SIGNET_ADDR=" + h.addresses, "SIGNET_CACERT=" + h.path("ca.crt"), "SIGNET_AUTH_MOUNT=hosts", "SIGNET_ROLE=kube",
		"SIGNET_CLIENT_CERT=" + h.path("login.crt"), "SIGNET_CLIENT_KEY=" + h.path("login.key"),
	} {
		name, value, _ := strings.Cut(setting, "=")
		c.Env = append(c.Env, struct{ Name, Value string }{name, value})
	}
	h.startPlugin(c)
	h.awaitPlugin("/readyz", http.StatusServiceUnavailable, "auth/hosts/login")
	h.shell("cp clients/host.crt login.crt; cp clients/host.key login.key")
	h.awaitPlugin("/readyz", http.StatusOK, "signing: ok, version 1 of transit/kube-sa\nencryption: ok, version 1 of transit/kube-secrets")
}
