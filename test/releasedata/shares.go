package main

import (
	"encoding/json"
	"errors"
	"net/http"
)

// shares writes what divides shared room among callers: a rate limit that counts items, the revocation
// of an owner's wrapped responses, and a console session's idempotency record. It does nothing if the
// server's release has no such owners. It must run before any response that should stay is wrapped.
func (d *server) shares() error {
	if r, err := d.send(http.MethodGet, "sys/wrapping/owners", nil); err != nil || r.unsupported() {
		return err
	}
	const limit = "sys/quotas/rate-limit/items"
	if _, err := d.must(http.MethodPut, limit, map[string]any{"rate": 100000, "path": "transit/hmac", "count_items": true}); err != nil {
		return err
	}
	d.readLater(limit)
	if err := d.revokeOwner(); err != nil {
		return err
	}
	return d.renewSession()
}

// revokeOwner wraps a response, and revokes all that its owner has wrapped.
func (d *server) revokeOwner() error {
	token, err := d.wrap()
	if err != nil {
		return err
	}
	r, err := d.must(http.MethodGet, "sys/wrapping/owners", nil)
	if err != nil {
		return err
	}
	var data struct{ Owners []struct{ ID string } }
	if err := json.Unmarshal(r.body.Data, &data); err != nil || len(data.Owners) != 1 {
		return errors.New("the wrapped responses do not have exactly one owner")
	}
	d.queueRequest("sys/wrapping/unwrap", map[string]any{"token": token})
	_, err = d.must(http.MethodDelete, "sys/wrapping/owners/"+data.Owners[0].ID, nil)
	return err
}

// renewSession opens a console session, and renews it with an idempotency key.
func (d *server) renewSession() error {
	var out struct{ Data struct{ Session string } }
	cookies, err := d.postWith("sys/console/session", &out, map[string]string{"X-Vault-Token": d.m.RootToken})
	if err != nil {
		return err
	}
	if len(cookies) != 1 {
		return errors.New("a console session came without its cookie")
	}
	_, err = d.postWith("sys/console/session/renew", &out, map[string]string{
		"X-Signet-Session": out.Data.Session, "Cookie": cookies[0].Name + "=" + cookies[0].Value, "Sec-Fetch-Site": "same-origin", "Idempotency-Key": "k",
	})
	return err
}
