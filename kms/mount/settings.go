package mount

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Limits on a mount's settings.
const (
	maxDescription = 1024 // bytes
	maxReported    = 4096 // bytes of JSON
	maxLifetime    = 100 * 365 * 24 * time.Hour
)

// applySettings validates the settings of a request and sets them in m. fixed has those that only
// Enable takes. Error: errs.BadRequest.
func applySettings(c *node.Call, a *gate.Admission, m *mounts.Mount, req *wire.MountSettings, fixed *wire.EnableMountRequest) error {
	if d := req.Description; d.Set {
		if err := checkDescription(d.Value); err != nil {
			return err
		}
		m.Description = d.Value
	}

	enabling := fixed.Type.Set
	err := cmp.Or(
		applyLifetimes(c, a, m, req, enabling), applyTokenType(a, m, req.TokenType), applyReported(c, m, req, fixed))
	if enabling && errs.Field(err) != "" {
		return errs.InField("config", err)
	}
	return err
}

func checkDescription(text string) error {
	if len(text) > maxDescription || !utf8.ValidString(text) || gate.LooksSecret(text) {
		return errs.InField("description",
			errs.Errorf(errs.BadRequest, "description must be at most %d bytes of text, and must not look like a token or a share", maxDescription))
	}
	return nil
}

func applyLifetimes(c *node.Call, a *gate.Admission, m *mounts.Mount, req *wire.MountSettings, enabling bool) error {
	hadDefault := m.DefaultTTL != 0
	for _, d := range []struct {
		field  string
		from   wire.MountTTL
		to     *int64
		system time.Duration
	}{{"default_lease_ttl", req.DefaultLeaseTTL, &m.DefaultTTL, auth.DefaultTTL}, {"max_lease_ttl", req.MaxLeaseTTL, &m.MaxTTL, auth.MaxTTL}} {
		switch v := d.from.Value; {
		case !d.from.Set:
			continue
		case v < 0 || v > maxLifetime || v%time.Second != 0:
			return errs.InField(d.field, errs.Errorf(errs.BadRequest,
				"%s must be whole seconds from 0 (the system default of %s) to 876000h, not %s", d.field, d.system, v))
		}
		if v := d.from.Value; m.Type == mounts.TransitMount && v != 0 && v != cmp.Or(clock.Seconds(*d.to), d.system) {
			c.WarnMinor(d.field + " is stored but has no effect: a transit engine issues no leases; for the lifetime of tokens, tune their auth method")
		}
		*d.to = int64(d.from.Value / time.Second)
		a.Note(d.field, d.from.Value.String())
	}
	longest := cmp.Or(clock.Seconds(m.MaxTTL), auth.MaxTTL)
	if !enabling && !hadDefault && clock.Seconds(m.DefaultTTL) == auth.DefaultTTL && auth.DefaultTTL > longest {
		m.DefaultTTL = 0 // a read reports the system's default even above the mount's maximum, and is written back so
	}
	if clock.Seconds(m.DefaultTTL) > longest {
		return errs.Errorf(errs.BadRequest, "default_lease_ttl (%s) cannot be greater than max_lease_ttl (%s)", clock.Seconds(m.DefaultTTL), longest)
	}
	return nil
}

func applyTokenType(a *gate.Admission, m *mounts.Mount, typ wire.String) error {
	switch {
	case !typ.Set:
		return nil
	case typ.Value == "" || typ.Value == authstate.DefaultService || typ.Value == "default":
		m.TokenType = ""
		return nil
	case !isMethod(m):
		return errs.InField("token_type", errs.Errorf(errs.BadRequest,
			"token_type can be set only for auth methods with a login; for tokens, set it on a token role"))
	case !slices.Contains([]string{authstate.DefaultBatch, authstate.ServiceType, authstate.BatchType}, typ.Value):
		return errs.InField("token_type",
			errs.Errorf(errs.BadRequest, "token_type must be default-service, default-batch, service or batch"))
	}
	m.TokenType = typ.Value
	a.Note("token_type", typ.Value)
	return nil
}

// applyReported stores the settings that have no effect here. They are kept because Terraform reads
// them back, and the response names them.
func applyReported(c *node.Call, m *mounts.Mount, req *wire.MountSettings, fixed *wire.EnableMountRequest) error {
	out, idle := reportedOf(m), []string(nil)
	note := func(field string, set bool) {
		if set {
			idle = append(idle, field)
		}
	}
	list := func(field string, from wire.StringList, to *[]string) {
		if from != nil {
			*to = slices.DeleteFunc(slices.Clone(from), func(s string) bool { return s == "" }) // the vault command clears a list with [""]
			note(field, len(*to) != 0)
		}
	}
	flag := func(field string, from wire.Bool, to *bool) {
		*to = from.Or(*to)
		note(field, from.Value)
	}
	lists := cmp.Or(out.Config.Lists, &wire.MountLists{})
	list("allowed_response_headers", req.AllowedResponseHeaders, &lists.AllowedResponseHeaders)
	list("allowed_managed_keys", req.AllowedManagedKeys, &lists.AllowedManagedKeys)
	list("delegated_auth_accessors", req.DelegatedAuthAccessors, &lists.DelegatedAuthAccessors)
	list("audit_non_hmac_request_keys", req.AuditNonHMACRequestKeys, &lists.AuditNonHMACRequestKeys)
	list("audit_non_hmac_response_keys", req.AuditNonHMACResponseKeys, &lists.AuditNonHMACResponseKeys)
	list("passthrough_request_headers", req.PassthroughRequestHeaders, &lists.PassthroughRequestHeaders)
	newer := len(lists.AllowedManagedKeys) + len(lists.DelegatedAuthAccessors)
	if newer != 0 && c.View.Membership.Level < feature.ManagedKeyLists { // an older node would drop them at its next write
		return errs.Errorf(errs.ClusterLevel,
			"allowed_managed_keys and delegated_auth_accessors can't be stored until every node is upgraded")
	}
	out.Config.Lists = nil
	if newer+len(lists.AllowedResponseHeaders)+len(lists.AuditNonHMACRequestKeys)+len(lists.AuditNonHMACResponseKeys)+len(lists.PassthroughRequestHeaders) != 0 {
		out.Config.Lists = lists
	}
	flag("external_entropy_access", fixed.ExternalEntropyAccess, &out.ExternalEntropyAccess)
	if fixed.Type.Set { // as in Vault, a tune ignores force_no_cache, which clients always send as false
		flag("force_no_cache", req.ForceNoCache, &out.Config.ForceNoCache)
	} else if req.ForceNoCache.Value && !out.Config.ForceNoCache {
		c.WarnMinor("Endpoint ignored force_no_cache: it cannot be tuned, and has no effect here")
	}
	flag("local", fixed.Local, &out.Local)
	flag("seal_wrap", fixed.SealWrap, &out.SealWrap)
	switch v := req.ListingVisibility.Value; {
	case !req.ListingVisibility.Set:
	case v == "" || v == "hidden" || v == "unauth":
		out.Config.ListingVisibility = v
		note("listing_visibility", v == "unauth" && m.Type != mounts.JWTMount && m.Type != mounts.OIDCMount) // see ConsoleLogins
	default:
		return errs.InField("listing_visibility",
			errs.Errorf(errs.BadRequest, "listing_visibility must be hidden or unauth"))
	}
	if len(req.Options) != 0 {
		options := map[string]string{}
		maps.Copy(options, out.Options)
		maps.Copy(options, req.Options)
		maps.DeleteFunc(options, func(_, value string) bool { return value == "" })
		out.Options = options
		note("options", true)
	} else if req.Options != nil {
		out.Options = nil
	}
	if len(idle) != 0 {
		c.Warn("these settings are stored but have no effect: " + strings.Join(idle, ", "))
	}
	if m.Reported = encodeReported(out); len(m.Reported) > maxReported || gate.LooksSecret(string(m.Reported)) {
		return errs.Errorf(errs.BadRequest, "the options and lists of a mount must be at most %d bytes together, and must not look like a token or a share", maxReported)
	}
	return nil
}

// encodeReported returns the value of mounts.Mount.Reported, which is nil if nothing is set.
func encodeReported(m wire.Mount) []byte {
	data, _ := json.Marshal(m, json.Deterministic(true)) // cannot fail: all text came from JSON
	if none, _ := json.Marshal(wire.Mount{}); bytes.Equal(data, none) {
		return nil
	}
	return data
}

// sameSettings reports whether a and b have the same effect and read the same in ReadTune.
func sameSettings(a, b *mounts.Mount) bool {
	same := func(x, y int64, system time.Duration) bool {
		return x == y || x == 0 && clock.Seconds(y) == system
	}
	return a.Description == b.Description && a.TokenType == b.TokenType && bytes.Equal(a.Reported, b.Reported) &&
		same(a.DefaultTTL, b.DefaultTTL, auth.DefaultTTL) && same(a.MaxTTL, b.MaxTTL, auth.MaxTTL)
}
