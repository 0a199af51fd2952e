//go:build slow

package relyingparties

import (
	"encoding/json"
	"maps"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/oauth2"
)

// testBasicOP sends the kinds of request that OpenID's Basic OP profile requires and testOpenID doesn't cover. Like the
// requests of that profile, they have a nonce and no PKCE.
func (x *loginExample) testBasicOP(t *testing.T) {
	secret := register(x.node, "basic", object{"redirect_uris": []string{x.app}, "allow_nonce_without_pkce": true})
	register(x.node, "strict", object{"redirect_uris": []string{x.app}})
	query := func(changes url.Values) string {
		q := url.Values{
			"response_type": {"code"}, "client_id": {"basic"}, "redirect_uri": {x.app}, "scope": {"openid"},
			"state": {"a&b=<c>"}, "nonce": {"n-1"},
		}
		maps.Copy(q, changes)
		return q.Encode()
	}
	request := func(name string, values ...string) string { return "/authorize?" + query(url.Values{name: values}) }
	config := oauth2.Config{ClientID: "basic", ClientSecret: secret, RedirectURL: x.app}
	config.Endpoint = oauth2.Endpoint{TokenURL: x.issuer + "/token", AuthStyle: oauth2.AuthStyleInHeader}
	v := loginExampleVisitor{newVisitor(t, nil), x}
	const allow = "decision=allow"
	logIn := func(path string) (code string, token *oauth2.Token) {
		t.Helper()
		code = v.redirected(path, allow).Get("code")
		token, err := config.Exchange(t.Context(), code)
		must(t, err)
		_, claims := decode(t, idTokenOf(token))
		if claims["nonce"] != "n-1" || claims["acr"] != "1" || claims["auth_time"] == nil {
			t.Errorf("%s: the ID token has %v", path, claims)
		}
		return code, token
	}

	v.refused("login_required", request("prompt", "none"), "")
	v.refused("login_required", "/authorize?"+query(url.Values{"prompt": {"none"}, "client_id": {"strict"}}), "")
	v.send(303, request(""), "username=alice&password="+x.password)

	// A code needs PKCE or a nonce, and a nonce counts only with openid and for a client that is allowed to use it.
	for _, path := range []string{
		request("nonce"), request("scope", "email"), request("client_id", "strict"), request("client_id", "shop"),
		request("code_challenge_method", "S256"), request("code_challenge", strings.Repeat("a", 43)),
	} {
		v.refused("invalid_request", path, allow)
	}

	for _, parameter := range [][2]string{
		{"display", "page"}, {"display", "popup"}, {"ui_locales", "se"}, {"claims_locales", "se"}, {"unknown", "x"},
		{"acr_values", "2 1"}, {"claims", `{"userinfo":{"name":{"essential":true}}}`}, {"response_mode", "query"},
		{"scope", "profile openid"}, {"max_age", "10000"}, {"login_hint", "alice"},
	} {
		logIn(request(parameter[0], parameter[1]))
	}
	h, _ := v.send(303, "/authorize", query(nil), "Sec-Fetch-Site", "cross-site")
	logIn(h.Get("Location"))

	config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	code, token := logIn(request("scope", "openid profile email address phone"))
	userInfo, bearer := x.issuer+"/userinfo", "Bearer "+token.AccessToken
	for _, r := range []response{
		v.do("GET", userInfo, "", "Authorization", bearer), v.do("POST", userInfo, "", "Authorization", bearer),
		v.do("POST", userInfo, "access_token="+token.AccessToken),
	} {
		var claims object
		must(t, json.Unmarshal([]byte(r.text), &claims))
		for _, name := range []string{"sub", "name", "email", "address", "phone_number"} {
			if claims[name] == nil {
				t.Errorf("UserInfo lacks %s: %s", name, r.text)
			}
		}
	}
	_, err := config.TokenSource(t.Context(), &oauth2.Token{RefreshToken: token.RefreshToken}).Token()
	must(t, err)
	if _, err := config.Exchange(t.Context(), code); err == nil || v.do("GET", userInfo, "", "Authorization", bearer).StatusCode != 401 {
		t.Errorf("a second use of the code must fail and revoke the access token; got %v", err)
	}

	// A native app listens on any port of a loopback address.
	config.RedirectURL = x.api + "/"
	h, _ = v.send(303, request("redirect_uri", config.RedirectURL), allow)
	back, err := url.Parse(h.Get("Location"))
	must(t, err)
	if _, err := config.Exchange(t.Context(), back.Query().Get("code")); err != nil || "http://"+back.Host != x.api {
		t.Errorf("the code went to %s: %v", back.Host, err)
	}
	v.send(303, "/account", "withdraw=basic")
}

func (x *loginExample) testEndSession(t *testing.T) {
	v := loginExampleVisitor{newVisitor(t, nil), x}
	if r := v.do("GET", x.issuer+"/.well-known/openid-configuration", ""); !strings.Contains(r.text, x.login+"/end-session") {
		t.Errorf("the metadata lacks the logout page: %s", r.text)
	}
	for uri, want := range map[string]string{x.app: x.app + "?state=a%26b", x.app + "other": "/account", "": "/account"} {
		v.send(303, "/account", "username=alice&password="+x.password)
		request := url.Values{"post_logout_redirect_uri": {uri}, "state": {"a&b"}}.Encode()

		// The client's request only asks the user.
		h, _ := v.send(303, "/end-session", request, "Sec-Fetch-Site", "cross-site")
		v.sees(`value="`+uri+`"`, h.Get("Location"), "")
		v.sees("You are logged in", "/account", "")

		if h, _ = v.send(303, "/logout", request); h.Get("Location") != want {
			t.Errorf("a logout for %q continues at %s, want %s", uri, h.Get("Location"), want)
		}
		v.sees("Log in to Acme", "/account", "")
	}
}
