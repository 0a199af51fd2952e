package main

import (
	"context"
	"encoding/json"
	"net/http"
)

// level11 stores what feature level 11 added: a profile that omits sub and aud, and a repaired audit finding.
// It does nothing if the server's release is older.
//
// The scenario cannot end the renewals of an earlier release's tokens, because it runs only one release.
// The golden files of kms/state have those commands.
func (d *server) level11() error {
	var health struct {
		Level int `json:"feature_level"`
	}
	_, body, err := d.api.Do(context.Background(), http.MethodGet, "sys/health", nil)
	if err == nil {
		err = json.Unmarshal(body, &health)
	}
	if err != nil || health.Level < 11 {
		return err
	}
	const profile = "jwt/issuers/partner/profiles/push"
	if _, err := d.must(http.MethodPost, profile, map[string]any{"omit": []string{"sub", "aud"}}); err != nil {
		return err
	}
	d.readLater(profile)
	return d.repairAudit()
}
