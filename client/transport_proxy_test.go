package client

import (
	"net/http"
	"net/url"
	"testing"
)

func TestPlainHTTPBypassesTheProxy(t *testing.T) {
	t.Parallel()
	proxy := &url.URL{Scheme: "http", Host: "proxy.invalid"}
	choose := onlyForHTTPS(http.ProxyURL(proxy))

	for scheme, want := range map[string]*url.URL{"http": nil, "https": proxy} {
		got, err := choose(&http.Request{URL: &url.URL{Scheme: scheme, Host: "signet.invalid"}})
		if err != nil {
			t.Fatal(err)
		}
		if got != want {
			t.Errorf("%s: got the proxy %v, want %v", scheme, got, want)
		}
	}
}
