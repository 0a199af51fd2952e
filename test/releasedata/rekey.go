package main

import (
	"encoding/json"
	"net/http"
)

// rekey replaces the shares, if the release can, so that the directory holds the formats of a rekey. A
// server that ends right afterwards has not purged its log yet.
func (d *server) rekey() error {
	if r, err := d.send(http.MethodGet, "sys/rotate/root/init", nil); err != nil || r.unsupported() {
		return err
	}
	var out struct {
		Nonce string   `json:"nonce"`
		Keys  []string `json:"keys"`
	}
	step := func(name string, body map[string]any) error {
		r, err := d.must(http.MethodPost, "sys/rotate/root/"+name, body)
		if err != nil {
			return err
		}
		return json.Unmarshal(r.body.Data, &out)
	}
	if err := step("init", map[string]any{"secret_shares": 3, "secret_threshold": 2}); err != nil {
		return err
	}
	for _, share := range d.m.Shares {
		if err := step("update", map[string]any{"nonce": out.Nonce, "key": share}); err != nil {
			return err
		}
	}
	d.m.Shares = out.Keys[:2]
	return nil
}
