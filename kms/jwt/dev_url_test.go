package jwt

import "testing"

func TestOnlyADevelopmentNodeAcceptsItsPlainURL(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		url      string
		dev      bool
		accepted bool
	}{
		{"http://signet:8200/issuers/acme", true, true},
		{"http://signet:8200/issuers/acme", false, false},
		{"http://signet:8200/issuers/other", true, false},
		{"http://signet:8200/issuers/acme?a", true, false},
		{"http://user@signet:8200/issuers/acme", true, false},
		{"http://SIGNET:8200/issuers/acme", true, false},
		{"http:///issuers/acme", true, false},
		{"http://acme.example", true, false},
		{"https://acme.example", true, true},
	} {
		err := checkIssuerURL("acme", c.url, c.dev)
		if accepted := err == nil; accepted != c.accepted {
			t.Errorf("%s with dev=%t: got %v, want accepted=%t", c.url, c.dev, err, c.accepted)
		}
	}
}
