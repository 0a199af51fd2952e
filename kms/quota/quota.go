package quota

import (
	"cmp"
	"context"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Limits on the number of quotas and their settings.
const (
	maxQuotas    = 128
	minInterval  = time.Millisecond
	maxQuotaTime = 24 * time.Hour // upper limit for interval, block_interval, and interval divided by rate
)

// Write creates or replaces a rate limit, effective from the next request. A request must pass
// every quota that covers its path, so one path can have both a per-second and a per-hour limit.
//
// It requires the update and sudo capabilities. Errors: errs.BadRequest, errs.Unsupported,
// errs.ClusterLevel.
func (s *Service) Write(ctx context.Context, c *node.Call, name string, req wire.QuotaRequest) error {
	if err := checkSupported(name, &req); err != nil {
		s.node.Reject(c.Origin, c, err)
		return err
	}
	q := authstate.Quota{
		Name: name, Path: req.Path.Value, Per: cmp.Or(req.Per.Value, authstate.QuotaPerSource), Rate: req.Rate.Value,
		Interval: int64(cmp.Or(req.Interval.Value, time.Second)), Block: int64(req.BlockInterval.Value), Items: req.CountItems.Value,
	}
	v := node.Operation{Name: "sys/quotas/write", Need: policy.Update | policy.Sudo}
	// Serialize quota writes, so that concurrent ones cannot exceed maxQuotas.
	unlock, err := s.node.LockToWrite(ctx, c, v.Name, "sys/quotas", v.Need)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"quota": q.Name}
		if err := checkQuota(&q); err != nil {
			return nil, err
		}
		if c.View.Quota(q.Name) == nil && quotaCount(c.View.State) >= maxQuotas {
			return nil, errs.Errorf(errs.BadRequest, "the limit of %d quotas has been reached; delete one first", maxQuotas)
		}
		a.Record.Fields = map[string]string{
			"quota": q.Name, "quota_path": q.Path, "per": q.Per, "rate": strconv.FormatFloat(q.Rate, 'g', -1, 64),
			"interval": time.Duration(q.Interval).String(), "block_interval": time.Duration(q.Block).String(),
		}
		if q.Items {
			a.Note("count_items", "true")
		}
		if lost := lostSettings(c.View.Quota(q.Name), &q, req); lost != nil {
			c.WarnCoded(errs.Minor, wire.SubcodeReplaced,
				"the write has replaced the whole limit, and reset "+strings.Join(lost, ", ")+"; include every setting that you want to keep")
		}
		return &authstate.PutQuota{Quota: q}, nil
	})
	return err
}

// lostSettings names the settings of old, which may be nil, that req has reset by leaving them out.
func lostSettings(old, next *authstate.Quota, req wire.QuotaRequest) (lost []string) {
	if old == nil {
		return nil
	}
	req.Path.Set = req.Path.Value != "" // Sys.WriteQuota always sends the path
	absent := map[string]bool{}
	for _, f := range settings.For[wire.QuotaRequest]() {
		absent[f.Name] = !f.Compat && reflect.ValueOf(f.Value(req)).IsZero()
	}
	for _, f := range settings.For[wire.QuotaData]() {
		if absent[f.Name] && !reflect.DeepEqual(f.Value(describe(old)), f.Value(describe(next))) {
			lost = append(lost, f.Name)
		}
	}
	return lost
}

func describe(q *authstate.Quota) wire.QuotaData {
	return wire.QuotaData{
		Type: wire.QuotaType, Name: q.Name, Path: q.Path, Per: q.Per, Rate: q.Rate, Inheritable: q.Path == "", CountItems: q.Items,
		Interval: wire.DurationOf(time.Duration(q.Interval)), BlockInterval: wire.DurationOf(time.Duration(q.Block)),
	}
}

func checkQuota(q *authstate.Quota) error {
	interval, block := time.Duration(q.Interval), time.Duration(q.Block)
	switch {
	case q.Name == "":
		return errs.Errorf(errs.BadRequest, "a quota needs a name")
	case gate.LooksSecret(q.Name) || gate.LooksSecret(q.Path):
		return errs.Errorf(errs.BadRequest, "the quota's name or path looks like a token or a share, and both are visible to rate-limited clients")
	case !(q.Rate > 0) || math.IsInf(q.Rate, 0): // unlike q.Rate <= 0, !(q.Rate > 0) is also true for NaN
		return errs.Invalid("rate", "is missing or not above 0: give a positive number of requests, such as 100 or 0.5")
	case q.Rate > maxQuotaBurst:
		return errs.Invalid("rate", "must be at most %d (effectively unlimited), not %v", int64(maxQuotaBurst), q.Rate)
	case interval < minInterval || interval > maxQuotaTime:
		return errs.Invalid("interval", "must be 1 ms to 24 h, not %s", interval)
	case float64(interval)/q.Rate > float64(maxQuotaTime):
		return errs.Invalid("rate", "and 'interval' allow less than one request a day; to block a path, deny it with a policy")
	case block < 0 || block > maxQuotaTime:
		return errs.Invalid("block_interval", "must be 0 to 24 h, not %s", block)
	}
	return checkQuotaPath(q.Path)
}

// checkSupported rejects Vault options that Signet does not implement, unless their value matches
// Signet's behavior.
func checkSupported(name string, req *wire.QuotaRequest) error {
	unsupported := func(name, text string) error { return errs.InField(name, errs.Rephrase(errs.Unsupported, text)) }
	switch {
	case req.Name.Value != "" && req.Name.Value != name:
		return errs.InField("name", errs.Rephrase(errs.BadRequest, "'name' does not match the name in the path"))
	case req.Type.Value != "" && req.Type.Value != wire.QuotaType:
		return unsupported("type", "the only type of quota is "+wire.QuotaType)
	case req.Per.Value != "" && req.Per.Value != wire.QuotaPerSource && req.Per.Value != wire.QuotaPerToken && req.Per.Value != wire.QuotaPerApplication:
		return errs.InField("per", errs.Rephrase(errs.BadRequest, "'per' must be source (each address, before authentication), token (each token, after it) or application (each application)"))
	case req.Role.Value != "":
		return unsupported("role", "quotas by role are not supported; to limit each service separately, set per=application")
	case req.Inheritable.Value && strings.TrimSuffix(req.Path.Value, "*") != "":
		return unsupported("inheritable", "inheritable applies to namespaces, which are not supported; omit it")
	case req.GroupBy.Value != "" && (req.GroupBy.Value != "ip" || req.Per.Value == wire.QuotaPerToken || req.Per.Value == wire.QuotaPerApplication):
		return unsupported("group_by", "group_by must be ip, or absent with per=token or per=application")
	case req.SecondaryRate.Value != 0:
		return unsupported("secondary_rate", "secondary_rate is not supported; write a second quota")
	}
	return nil
}

func quotaCount(st *state.State) (n int) {
	st.Quotas(func(*authstate.Quota) { n++ })
	return n
}

// Read returns a rate limit, or errs.NotFound. It requires the read and sudo capabilities.
func (s *Service) Read(c *node.Call, name string) (wire.QuotaData, error) {
	var out wire.QuotaData
	err := s.node.Read(c, node.Operation{Name: "sys/quotas/read", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error {
		q := c.View.Quota(name)
		if q == nil {
			return errs.NotFound
		}
		out = describe(q)
		return nil
	})
	return out, err
}

// List returns the sorted names of the rate limits, or errs.NotFound if there are none. It requires
// the list and sudo capabilities.
func (s *Service) List(c *node.Call) ([]string, error) {
	var names []string
	err := s.node.Read(c, node.Operation{Name: "sys/quotas/list", Need: policy.List | policy.Sudo}, func(*gate.Admission) error {
		c.View.Quotas(func(q *authstate.Quota) { names = append(names, q.Name) })
		if names == nil {
			return errs.NotFound
		}
		return nil
	})
	return names, err
}

// Delete removes a rate limit, if it exists. It requires the delete and sudo capabilities.
func (s *Service) Delete(ctx context.Context, c *node.Call, name string) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/quotas/delete", Need: policy.Delete | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"quota": name}
		c.WarnIfGone(c.View.Quota(name) == nil, "rate limit")
		return &authstate.DeleteQuota{Name: name}, nil
	})
	return err
}

// ReadConfig returns the global quota settings, which are fixed. It requires the read and sudo
// capabilities.
func (s *Service) ReadConfig(c *node.Call) (wire.QuotaConfig, error) {
	return wire.QuotaConfig{ExemptPaths: []string{}}, s.node.Read(c, node.Operation{Name: "sys/quotas/read", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error { return nil })
}

// WriteConfig exists only for compatibility with Vault. The global quota settings are fixed, and an
// attempt to change them returns errs.Unsupported. It requires the update and sudo capabilities.
func (s *Service) WriteConfig(_ context.Context, c *node.Call, req wire.QuotaConfigRequest) error {
	return s.node.Read(c, node.Operation{Name: "sys/quotas/write", Need: policy.Update | policy.Sudo}, func(*gate.Admission) error {
		switch {
		case req.AuditLogging.Value:
			return errs.InField("enable_rate_limit_audit_logging", errs.Errorf(errs.Unsupported, "auditing every rate-limited request is not supported, because a flood could fill the disk"))
		case req.ResponseHeaders.Value:
			return errs.InField("enable_rate_limit_response_headers", errs.Errorf(errs.Unsupported, "Retry-After is the only supported rate limit response header"))
		case len(req.ExemptPaths) > 0:
			return errs.InField("rate_limit_exempt_paths", errs.Errorf(errs.Unsupported, "no path can be exempt from all rate limits; restrict each rate limit to a path instead"))
		}
		return nil
	})
}
