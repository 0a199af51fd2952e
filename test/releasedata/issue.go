package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// tokenTTL is ten years, so that the generated JWTs stay valid for as long as tests use them.
const tokenTTL = "87600h"

// issuance creates issuers, JWTs, applications and credentials, and revokes some of them. It does
// nothing if the server's release does not support JWT issuers.
func (d *server) issuance() error {
	r, err := d.send(http.MethodPost, "jwt/issuers/acme", map[string]any{
		"issuer": "https://acme.example", "alg": "ES256", "jwks_max_age": 1, "rotation": map[string]any{"lead_time": 2},
	})
	if err != nil || r.body.Code == "unsupported_path" {
		return err
	}
	if r.status > 299 {
		return fmt.Errorf("making an issuer: status %d: %v", r.status, r.body.Errors)
	}
	for _, step := range []func() error{d.applications, d.issuers, d.tokensOfIssuers, d.rotateIssuer, d.revokeTokens, d.cancelRotation, d.grants} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// applications creates an active and a blocked application, each with a role.
func (d *server) applications() error {
	for _, name := range []string{"shop", "closed"} {
		if _, err := d.must(http.MethodPost, "identity/applications/"+name, map[string]any{"owner": "team-" + name, "metadata": map[string]string{"tier": "gold"}}); err != nil {
			return err
		}
		role := "auth/approle/role/" + name
		if _, err := d.must(http.MethodPost, role, map[string]any{"application": name, "token_policies": []string{"signer"}, "token_ttl": "1h"}); err != nil {
			return err
		}
		id, err := d.text(http.MethodGet, role+"/role-id", nil, "role_id")
		if err != nil {
			return err
		}
		secret, err := d.text(http.MethodPost, role+"/secret-id", nil, "secret_id")
		if err != nil {
			return err
		}
		code := ""
		if name == "closed" {
			code = "application_blocked"
			if _, err := d.must(http.MethodPost, "identity/applications/"+name+"/block", map[string]string{"reason": "fixture"}); err != nil {
				return err
			}
		}
		d.m.Logins = append(d.m.Logins, login{name, id, secret, code})
		d.readLater("identity/applications/"+name, role)
	}
	// Create and destroy a secret ID, so that tests can check that later releases still reject it.
	secret, err := d.text(http.MethodPost, "auth/approle/role/shop/secret-id", nil, "secret_id")
	if err != nil {
		return err
	}
	d.m.Logins = append(d.m.Logins, login{"shop", d.m.Logins[0].RoleID, secret, "invalid_credentials"})
	_, err = d.must(http.MethodPost, "auth/approle/role/shop/secret-id/destroy", map[string]string{"secret_id": secret})
	return err
}

// issuers creates the issuers "quiet" and "lost". It then adds a profile to them and to "acme".
func (d *server) issuers() error {
	for name, alg := range map[string]string{"quiet": "EdDSA", "lost": "ES384"} {
		if _, err := d.must(http.MethodPost, "jwt/issuers/"+name, map[string]any{"issuer": "https://" + name + ".example", "alg": alg}); err != nil {
			return err
		}
	}
	for _, name := range []string{"acme", "quiet", "lost"} {
		path := "jwt/issuers/" + name + "/profiles/access"
		if _, err := d.must(http.MethodPost, path, map[string]any{
			"audience": []string{audience}, "ttl": "1h", "max_ttl": tokenTTL, "scopes": []string{"read"},
			"claims": map[string]any{"forced": map[string]any{"tenant": "t1"}},
		}); err != nil {
			return err
		}
		d.readLater(path)
		d.m.Issuers = append(d.m.Issuers, name)
	}
	d.readLater("jwt/issuers/quiet", "jwt/issuers?list=true", "jwt/issuers/acme/profiles?list=true")
	return nil
}

const audience = "api://fixture"

func (d *server) tokensOfIssuers() error {
	for _, name := range d.m.Issuers {
		for _, subject := range []string{"alice", "gone"} {
			if _, err := d.issue(name, subject); err != nil {
				return err
			}
		}
	}
	return nil
}

// issue issues a token and adds it to the manifest.
func (d *server) issue(issuer, subject string) (*issued, error) {
	var data struct {
		Token     string    `json:"token"`
		JTI       string    `json:"jti"`
		KID       string    `json:"kid"`
		ExpiresAt time.Time `json:"expires_at"`
	}
	r, err := d.must(http.MethodPost, "jwt/sign/"+issuer+"/access", map[string]any{"sub": subject, "aud": audience, "scope": "read", "ttl": tokenTTL})
	if err == nil {
		err = json.Unmarshal(r.body.Data, &data)
	}
	if err != nil {
		return nil, err
	}
	d.m.Issued = append(d.m.Issued, issued{Issuer: issuer, Subject: subject, Audience: audience, Token: data.Token, JTI: data.JTI, KID: data.KID, Expires: data.ExpiresAt})
	return &d.m.Issued[len(d.m.Issued)-1], nil
}

func (d *server) rotateIssuer() error { return d.rotateAndIssue("acme", nil) }

// rotateAndIssue rotates an issuer, waits for the new version to become active, and issues a token.
func (d *server) rotateAndIssue(issuer string, body any) error {
	if _, err := d.must(http.MethodPost, "jwt/rotate/"+issuer, body); err != nil {
		return err
	}
	for range 100 {
		r, err := d.must(http.MethodGet, "jwt/issuers/"+issuer, nil)
		if err != nil {
			return err
		}
		var data struct {
			Active int `json:"active_version"`
		}
		if err := json.Unmarshal(r.body.Data, &data); err != nil {
			return err
		}
		if data.Active == 2 {
			_, err := d.issue(issuer, "bob")
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
	return errors.New("the issuer's next version was never active")
}

// cancelRotation starts and cancels a rotation.
func (d *server) cancelRotation() error {
	if _, err := d.must(http.MethodPost, "jwt/rotate/quiet", nil); err != nil {
		return err
	}
	_, err := d.must(http.MethodPost, "jwt/rotation/quiet/cancel", nil)
	return err
}

// revokeTokens revokes JWTs in three ways: individually, by subject, and by marking their key
// version as compromised.
func (d *server) revokeTokens() error {
	one, err := d.issue("quiet", "carol")
	if err != nil {
		return err
	}
	if _, err := d.must(http.MethodPost, "jwt/revoke/quiet", map[string]string{"token": one.Token}); err != nil {
		return err
	}
	one.Reason = "revoked"
	for _, issuer := range []string{"acme", "quiet"} {
		if _, err := d.must(http.MethodPost, "jwt/revoke/"+issuer, map[string]string{"sub": "gone"}); err != nil {
			return err
		}
	}
	kid := ""
	for i := range d.m.Issued {
		switch token := &d.m.Issued[i]; {
		case token.Issuer == "lost":
			kid, token.Reason = token.KID, "key_compromised"
		case token.Subject == "gone":
			token.Reason = "revoked"
		}
	}
	_, err = d.must(http.MethodPost, "jwt/compromise/lost", map[string]string{"kid": kid})
	if err == nil {
		_, err = d.issue("lost", "dave") // this token is signed by the key version that replaced the compromised one
	}
	return err
}

// text sends a request and returns one string field of the response's data.
func (d *server) text(method, path string, body any, member string) (string, error) {
	r, err := d.must(method, path, body)
	if err != nil {
		return "", err
	}
	var data map[string]any
	if err := json.Unmarshal(r.body.Data, &data); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	text, ok := data[member].(string)
	if !ok {
		return "", fmt.Errorf("%s: no %s in the response", path, member)
	}
	return text, nil
}

// readLater queues paths to read at the end of the scenario.
func (d *server) readLater(paths ...string) { d.reads = append(d.reads, paths...) }
