package sysapi

import (
	"net/http/httptest"
	"testing"

	"golang.org/x/mod/semver"
)

func TestOnlyVaultsClientsSeeVaultsVersion(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ agent, header, own, want string }{
		{"Go-http-client/1.1", "true", "0.5.0", "2.0.1+signet.0.5.0"},
		{"Go-http-client/2.0", "true", "0.5.0-rc.1+testclock", "2.0.1+signet.0.5.0-rc.1.testclock"},
		{"signet-client", "true", "0.5.0", "0.5.0"},
		{"Mozilla/5.0 (X11; Linux x86_64)", "true", "0.5.0", "0.5.0"},
		{"curl/8.14.1", "", "0.5.0", "0.5.0"},
	} {
		r := httptest.NewRequest("GET", "/v1/sys/seal-status", nil)
		r.Header.Set("User-Agent", c.agent)
		r.Header.Set("X-Vault-Request", c.header)
		if got := versionFor(r, c.own); got != c.want || !semver.IsValid("v"+got) {
			t.Errorf("%s sees %q, want %q", c.agent, got, c.want)
		}
	}
}
