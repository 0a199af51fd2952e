//go:build slow

package access_test

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// Writing "" resets a setting to its default on every configuration route. If "" were ignored, an
// operator could believe that a period or permission was removed while it still applied.
func TestEmptyStringResetsSetting(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/k", object{"type": "ed25519"})
	n.Must("transit/keys/k/rotate", nil)
	n.Must("identity/applications/a", nil)
	n.Must("auth/token/roles/r", nil)
	n.Must("auth/approle/role/r", nil)
	for _, c := range []struct {
		path, read string // paths for writing and reading; the second defaults to the first
		set        object
	}{
		{"auth/token/roles/r", "", object{
			"allowed_policies": "a", "disallowed_policies": "b", "allowed_policies_glob": "c*", "disallowed_policies_glob": "d*", "orphan": true, "renewable": false,
			"path_suffix": "s", "token_type": "service", "token_ttl": 60, "token_explicit_max_ttl": "3h", "token_period": "1h", "token_num_uses": 7,
			"token_bound_cidrs": "10.0.0.0/8", "token_no_default_policy": true,
		}},
		{"auth/token/roles/r", "", object{"period": "1h", "explicit_max_ttl": "3h", "bound_cidrs": "10.0.0.0/8"}},
		{"auth/approle/role/r", "", object{
			"application": "a", "bind_secret_id": false, "secret_id_bound_cidrs": "10.0.0.0/8", "secret_id_num_uses": 3, "secret_id_ttl": "10m", "token_ttl": 60,
			"token_max_ttl": "2h", "token_policies": "a", "token_bound_cidrs": "10.0.0.0/8", "token_explicit_max_ttl": "3h", "token_no_default_policy": true,
			"token_num_uses": 4, "token_period": "1h", "token_type": "service",
		}},
		{"auth/approle/role/r/period", "auth/approle/role/r", object{"token_period": "1h"}},
		{"auth/approle/role/r/token-num-uses", "auth/approle/role/r", object{"token_num_uses": 4}},
		{"identity/applications/a", "", object{"owner": "o", "description": "d", "policies": "a", "metadata": object{"k": "v"}}},
		{"transit/keys/k/config", "transit/keys/k", object{
			"deletion_allowed": true, "auto_rotate_period": "24h", "min_encryption_version": 1, "rotation_lead_time": "1h",
		}},
		{"sys/rotate/config", "", object{"enabled": false, "max_operations": 5000, "interval": "48h"}},
		{"sys/storage/raft/autopilot/configuration", "", object{
			"cleanup_dead_servers": true, "dead_server_last_contact_threshold": "2h", "last_contact_threshold": "20s", "max_trailing_logs": 10, "min_quorum": 3,
			"server_stabilization_time": "20s",
		}},
	} {
		if c.read == "" {
			c.read = c.path
		}
		read := func() apitest.Reply { return apitest.WantStatus(t, n.Get(c.read, n.Root()), 200) }
		before, empty, null := read(), object{}, object{}
		for member := range c.set {
			empty[member], null[member] = "", nil
		}
		n.Must(c.path, c.set)
		set := read()
		// Clients send null for fields that they leave unset, so a null must change nothing. Skip
		// the cases with a separate read path: they include routes such as .../period, which take a
		// single setting and require it.
		if c.path == c.read {
			n.Must(c.path, null)
		}
		for member, now := range c.set {
			if got := read().At("data", member); fmt.Sprint(got) != fmt.Sprint(set.At("data", member)) {
				t.Errorf("%s: null changed %s from %v to %v", c.path, member, now, got)
			}
		}
		n.Must(c.path, empty)
		after := read()
		for member := range c.set {
			was, now := fmt.Sprint(before.At("data", member)), fmt.Sprint(after.At("data", member))
			if was != now || fmt.Sprint(set.At("data", member)) == was {
				t.Errorf("%s: %s was %s, and after \"\" it is %s", c.path, member, was, now)
			}
		}
	}
	// An empty token_period does not override a value given under its legacy name, period.
	n.Must("auth/token/roles/r", object{"token_period": "", "period": "1h"})
	if r := n.Get("auth/token/roles/r", n.Root()); apitest.Number(t, r, "data", "token_period") != 3600 {
		t.Errorf("the older name was passed over: %s", r)
	}
	// In a create request, "" is the same as omitting the field.
	if r := fixture.NewToken(t, n, n.Root(), object{"ttl": "", "period": "", "num_uses": "", "renewable": "", "policies": "default"}); r.At("auth", "renewable") != true {
		t.Errorf(`a token of which everything is "": %s`, r)
	}
}
