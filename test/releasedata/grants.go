package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
)

// grants creates a client with a secret and a public one, and logs users in at both. It does nothing
// if the server's release does not support grants.
func (d *server) grants() error {
	const clients = "jwt/issuers/acme/clients/"
	client := map[string]any{"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"}, "redirect_uris": []string{"https://shop.example/cb"}}
	if r, err := d.send(http.MethodGet, clients+"shop", nil); err != nil || r.body.Code == "unsupported_path" {
		return err
	}
	if _, err := d.must(http.MethodPut, clients+"shop", client); err != nil {
		return err
	}
	if _, err := d.must(http.MethodPost, "identity/applications/page", nil); err != nil {
		return err
	}
	client["token_endpoint_auth_method"], client["dpop_bound_access_tokens"] = "none", false
	if _, err := d.must(http.MethodPut, clients+"page", client); err != nil {
		return err
	}
	if _, err := d.must(http.MethodPost, "jwt/issuers/acme", map[string]string{"authorization_endpoint": "https://login.example/authorize"}); err != nil {
		return err
	}
	d.readLater(clients+"shop", clients+"page")
	for _, r := range []refresh{
		{Client: "shop", Secret: d.m.Logins[0].SecretID, Subject: "erin"}, {Client: "page", Subject: "frank"}, {Client: "page", Subject: "grace", Ended: true},
	} {
		r.Issuer = "acme"
		if err := d.logIn(r); err != nil {
			return err
		}
	}
	return nil
}

// logIn makes a grant, replaces its rights and refreshes once, so that the data has each of those
// commands. It then revokes the grant if r.Ended is set. more names further claims of the login.
func (d *server) logIn(r refresh, more ...string) error {
	claims := map[string]string{"acr": "mfa", "role": "admin"}
	for _, name := range more {
		claims[name] = name + "-1"
	}
	terms := map[string]any{"client_id": r.Client, "sub": r.Subject, "scope": "read", "claims": claims}
	first, err := d.text(http.MethodPost, "jwt/grant/"+r.Issuer+"/access", terms, "refresh_token")
	if err != nil {
		return err
	}
	terms["claims"] = map[string]string{"role": "clerk"}
	if _, err := d.must(http.MethodPost, "jwt/grant/"+r.Issuer, terms); err != nil {
		return err
	}
	resp, err := http.PostForm(d.process.URL+"/issuers/"+r.Issuer+"/token", url.Values{
		"grant_type": {"refresh_token"}, "client_id": {r.Client}, "client_secret": {r.Secret}, "refresh_token": {first},
	})
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	var tokens struct {
		Refresh string `json:"refresh_token"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&tokens); err != nil || tokens.Refresh == "" {
		return fmt.Errorf("refreshing for %s: status %d without a refresh token", r.Subject, resp.StatusCode)
	}
	r.Token = tokens.Refresh
	d.m.Refreshes = append(d.m.Refreshes, r)
	if r.Ended {
		_, err = d.must(http.MethodPost, "jwt/revoke/"+r.Issuer, map[string]string{"client_id": r.Client, "sub": r.Subject})
	}
	return err
}
