package main

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/signet-kms/signet/kms/state/feature"
)

// level11 stores what feature level 11 added: the settings below, an OpenPGP certificate, approvals, and a repaired
// audit finding. It does nothing if the server's release is older.
//
// The scenario cannot end the renewals of an earlier release's tokens, because it runs only one release.
// The golden files of kms/state have those commands.
func (d *server) level11() error {
	if supported, err := d.hasLevel(feature.Approvals); !supported {
		return err
	}
	metadata := object{"team": "shop"}
	for _, w := range []struct {
		path string
		body object
	}{
		{"jwt/issuers/partner/profiles/push", object{"omit": []string{"sub", "aud"}}},
		{"jwt/issuers/acme", object{"end_session_endpoint": "https://login.example/logout"}},
		{"jwt/issuers/openid/clients/shop", object{
			"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"},
			"redirect_uris": []string{"https://shop.example/cb"}, "dpop_bound_access_tokens": true, "allow_nonce_without_pkce": true,
		}},
		{"auth/jobs/role/cognito", object{
			"role_type": "jwt", "user_claim": "sub", "bound_subject": "shop", "bound_audiences": "signet",
			"audience_claim": "client_id", "alias_metadata": metadata,
		}},
		{"auth/hosts/certs/web", object{"ocsp_servers_override": "https://ocsp.example", "ocsp_max_retries": 2}},
		{"auth/token/roles/labeled", object{"alias_metadata": metadata}},
	} {
		if _, err := d.must(http.MethodPost, w.path, w.body); err != nil {
			return err
		}
		d.readLater(w.path)
	}
	if err := d.revokedOpenPGP(); err != nil {
		return err
	}
	if err := d.approvals(); err != nil {
		return err
	}
	return d.repairAudit()
}

// hasLevel reports whether the server's release supports a feature level.
func (d *server) hasLevel(level uint64) (bool, error) {
	_, body, err := d.api.Do(context.Background(), http.MethodGet, "sys/health", nil)
	if err != nil {
		return false, err
	}

	var health struct {
		Level uint64 `json:"feature_level"`
	}
	err = json.Unmarshal(body, &health)
	return err == nil && health.Level >= level, err
}
