package auth

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// CutByMount returns the warning for a lifetime that exceeds what the auth method m allows.
func CutByMount(name string, asked time.Duration, m *mounts.Mount) string {
	return fmt.Sprintf("%s of %s is capped at %s, the max_lease_ttl of %s; tune that auth method to allow more", name, asked, LongestTTL(m), m.Name())
}

// lifetimeWarnings names the lifetimes of a role at m that its tokens will not get.
func lifetimeWarnings(r *authstate.TokenSettings, m *mounts.Mount) (out []string) {
	name, granted := "token_ttl", r.TTL
	if r.Period != 0 {
		name, granted = "token_period", r.Period
		if r.TTL != 0 {
			out = append(out, "token_ttl has no effect when token_period is set, because the period is the token's TTL")
		}
	}
	limitName, limit := "token_max_ttl", r.MaxTTL
	if r.ExplicitMax != 0 && (limit == 0 || r.ExplicitMax < limit) {
		limitName, limit = "token_explicit_max_ttl", r.ExplicitMax
	}
	switch longest := LongestTTL(m); {
	case limit != 0 && granted > limit && clock.Seconds(limit) <= longest:
		out = append(out, fmt.Sprintf("%s of %s is capped at the %s of %s", name, clock.Seconds(granted), limitName, clock.Seconds(limit)))
	case clock.Seconds(granted) > longest:
		out = append(out, CutByMount(name, clock.Seconds(granted), m))
	}
	switch {
	case r.Period == 0 && clock.Seconds(r.ExplicitMax) > LongestTTL(m):
		out = append(out, CutByMount("token_explicit_max_ttl", clock.Seconds(r.ExplicitMax), m))
	case r.Period != 0 && r.MaxTTL >= r.Period && r.ExplicitMax == 0:
		out = append(out, "token_max_ttl does not limit a periodic token, which can be renewed forever; set "+
			"token_explicit_max_ttl to limit it")
	}
	return out
}

// warnOfMountType warns if the auth method m overrides the role's token_type.
func warnOfMountType(c *node.Call, r *authstate.TokenSettings, m *mounts.Mount) {
	if r.TokenType != "" && r.YieldsBatch(m) != (r.TokenType == authstate.BatchType) {
		c.WarnMinor(fmt.Sprintf("token_type has no effect while %s is tuned to token_type %s", m.Name(), m.TokenType))
	}
}

// FractionWarnings returns a warning for each lifetime in a request that is not in whole seconds, the unit in which it is
// stored. req points to a struct of package wire.
func FractionWarnings(req any) (warnings []string) {
	v := reflect.ValueOf(req).Elem()
	for i := range v.NumField() {
		if d, ok := reflect.TypeAssert[wire.Duration](v.Field(i)); ok && d.Value%time.Second != 0 {
			name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
			warnings = append(warnings, fmt.Sprintf("%s of %s is rounded to %s: lifetimes are in whole seconds", name, d.Value, field.WholeSeconds(d.Value)))
		}
	}
	return warnings
}
