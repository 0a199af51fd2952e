//go:build linux || darwin

package config

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

// listenerWith returns a listener block with more lines, which are separated by ";".
func listenerWith(pair *testca.Pair, lines string) string {
	return strings.TrimSuffix(pair.Listener(), "}\n") + strings.ReplaceAll(lines, ";", "\n") + "\n}\n"
}

func TestSettingsForProxiesAndClientCertificates(t *testing.T) {
	t.Parallel()
	const (
		addrs, listed = `x_forwarded_for_authorized_addrs = `, `x_forwarded_for_authorized_addrs = "10.0.0.5";`
		header        = `x_forwarded_for_client_cert_header = `
		decoders      = `x_forwarded_for_client_cert_header_decoders = `
		behavior      = `proxy_protocol_behavior = `
		senders       = `proxy_protocol_authorized_addrs = ["10.0.0.5"];`
		require       = `tls_require_and_verify_client_cert = true;`
	)
	pair := testca.WriteSelfSigned(t, -oneDay, 90*oneDay)
	for _, c := range []struct{ lines, warning, refusal string }{
		{addrs + `"10.0.0.0/8, ::1";x_forwarded_for_hop_skips = "1";x_forwarded_for_reject_not_present = "true"`, "", ""},
		{listed + header + `"X-Cert";` + decoders + `"URL,DER"`, "", ""},
		{senders + behavior + `"deny_unauthorized"`, "", ""},
		{`tls_disable_client_certs = true`, "", ""},

		{addrs + `"0.0.0.0/0"`, "can claim any address", ""},
		{behavior + `"allow_authorized";proxy_protocol_authorized_addrs = "::/0"`, "can claim any address", ""},
		{addrs + `"10.0.0.5/8"`, "trusts the whole network 10.0.0.0/8", ""},
		{senders + behavior + `"use_always"`, "acts as allow_authorized", ""},
		{`tls_client_ca_file = "x"`, "has no effect without", ""},
		{`tls_disable = true;tls_request_client_cert = true`, "cannot ask for client certificates", ""},

		{addrs + `"proxy.example"`, "", `:5: x_forwarded_for_authorized_addrs: "proxy.example" is not`},
		{addrs + `"10.0.0.5:443"`, "", "is not a proxy's IP address"},
		{addrs + `"0.0.0.0"`, "", "is not a proxy's IP address"},
		{`x_forwarded_for_reject_not_present = true`, "", "need x_forwarded_for_authorized_addrs"},
		{header + `"X-Cert"`, "", "need x_forwarded_for_authorized_addrs"},
		{listed + `x_forwarded_for_hop_skips = -1`, "", "must be 0 or more"},
		{listed + header + `"X-Cert"`, "", "needs x_forwarded_for_client_cert_header_decoders"},
		{listed + header + `"X-Cert:"`, "", "the name of a header"},
		{listed + decoders + `"URL"`, "", "needs x_forwarded_for_client_cert_header"},
		{listed + header + `"X-Cert";` + decoders + `"PEM"`, "", "use URL, BASE64 or DER"},
		{senders, "", "needs proxy_protocol_behavior"},
		{senders + behavior + `"on"`, "", "is unknown"},
		{behavior + `"use_always"`, "", "needs proxy_protocol_authorized_addrs"},
		{`tls_request_client_cert = true;tls_disable_client_certs = true`, "", "contradicts"},
		{`tls_cert_fle = "x"`, "", `Did you mean "tls_cert_file"?`},
		{`x_forwarded_for_hop_skip = 1`, "", `Did you mean "x_forwarded_for_hop_skips"?`},
		{require, "", "needs tls_client_ca_file"},
		{require + `tls_client_ca_file = "DIR/none"`, "", "no such file"},
		{require + `tls_client_ca_file = "DIR/signet.hcl"`, "", "contains no certificate"},
		{require + `tls_disable = true`, "have no effect", "TLS"},
	} {
		warnings, refusals := check(t, t.TempDir(), listenerWith(pair, c.lines))
		for _, got := range [][2]string{{warnings, c.warning}, {refusals, c.refusal}} {
			if !strings.Contains(got[0], got[1]) || (got[0] == "") != (got[1] == "") {
				t.Errorf("%s: got %q, want %q", c.lines, got[0], got[1])
			}
		}
	}
}
