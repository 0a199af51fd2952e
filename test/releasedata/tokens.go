package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"
)

// tokenKinds stores what feature level 10 added: a key's labels, an outbound and a foreign issuer, a change of
// algorithm, an opaque token, a client with DPoP and a login with a sid. It does nothing if the server's release lacks them.
func (d *server) tokenKinds() error {
	if r, err := d.send(http.MethodGet, "jwt/foreign/corp", nil); err != nil || r.body.Code == "unsupported_path" {
		return err
	}
	d.settings = "outbound { allow_loopback = true }\n" // for the foreign issuer's keys; a later node without it does not fetch them
	if err := d.restart(stopped); err != nil {
		return err
	}
	keys, ca, err := d.proxyOverTLS()
	if err != nil {
		return err
	}
	defer keys.Close()
	const years = "80000h"
	page := object{"grant_types": []string{"refresh_token"}, "profiles": []string{"access"}, "token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false}
	for _, w := range []struct {
		path string
		body object
	}{
		{"transit/keys/ed25519/config", object{"owner": "team-shop", "description": "signs releases", "tags": object{"env": "prod", "tier": "1"}}},
		{"jwt/issuers/partner", object{"outbound": true, "issuer": "team-1"}},
		{"jwt/issuers/partner/profiles/app", object{"omit": []string{"client_id", "jti"}, "backdate": 60, "scope_format": "list", "header": object{"cty": "x"}}},
		{"jwt/rotate/partner", object{"alg": "RS256"}},
		{"jwt/issuers/partner/versions/2", object{"kid": "KEY2", "issuer": "team-2", "self_sign": object{}}},
		{"jwt/rotation/partner/activate", nil},
		{"jwt/issuers/openid", object{"issuer": "https://openid.example", "jwks_max_age": 1}},
		{"jwt/issuers/openid/profiles/access", object{"audience": []string{"api"}, "scopes": []string{"openid", "read"}, "claims": object{"per_login": []string{"org"}, "forced": object{"tenant": "t1"}}}},
		{"jwt/issuers/openid/profiles/opaque", object{"audience": []string{"api"}, "format": "opaque", "ttl": years, "max_ttl": years}},
		{"jwt/issuers/openid/clients/page", page},
		{"jwt/issuers/openid/clients/shop", object{"grant_types": []string{"refresh_token"}, "profiles": []string{"access"}, "dpop_bound_access_tokens": true}},
		{"jwt/foreign/corp", object{
			"issuer": "https://idp.example", "jwks_url": "https://" + keys.Addr().String() + "/issuers/openid/jwks.json", "jwks_ca_pem": ca,
			"algs": []string{"ES256"}, "audience": "api", "subject": "corp:{{sub}}", "max_ttl": "24h",
		}},
		{"jwt/revoke/corp", object{"sub": "mallory"}},
	} {
		if _, err := d.must(http.MethodPost, w.path, w.body); err != nil {
			return err
		}
	}
	opaque, err := d.text(http.MethodPost, "jwt/sign/openid/opaque", object{"sub": "heidi"}, "token")
	if err != nil {
		return err
	}
	if _, err := d.must(http.MethodPost, "jwt/rotate/openid", object{"alg": "EdDSA"}); err != nil {
		return err
	}
	time.Sleep(4 * time.Second) // twice the lead time, so that the recorded read shows the end of the rotation
	d.readLater("jwt/issuers/partner", "jwt/issuers/partner/versions/2", "jwt/issuers/partner/profiles/app",
		"jwt/issuers/openid", "jwt/issuers/openid/profiles/access", "jwt/issuers/openid/clients/shop", "jwt/foreign?list=true")
	d.queueRequest("jwt/verify/openid", object{"token": opaque})
	return d.logIn(refresh{Issuer: "openid", Client: "page", Subject: "ivan"}, "sid", "org")
}

// proxyOverTLS serves the node's paths as a foreign issuer would, and returns its certificate in PEM.
func (d *server) proxyOverTLS() (net.Listener, string, error) {
	const host = "127.0.0.1"
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{IPAddresses: []net.IP{net.ParseIP(host)}, NotAfter: time.Now().AddDate(30, 0, 0), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, "", err
	}
	l, err := tls.Listen("tcp", host+":0", &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}})
	if err != nil {
		return nil, "", err
	}
	node, _ := url.Parse(d.process.URL)
	proxy := &http.Server{
		Handler:  &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(node) }},
		ErrorLog: log.New(io.Discard, "", 0), // level12 expects its handshakes to fail
	}
	go func() { _ = proxy.Serve(l) }()
	return l, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), nil
}
