package quota

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Limits of quotas.
const (
	maxQuotas    = 128
	minInterval  = time.Millisecond
	maxQuotaTime = 24 * time.Hour // of an interval, a block, and from one request to the next
)

// Write makes a rate limit or replaces it, from the next request on. A request must pass every
// quota that covers its path, so two quotas on one path make two windows. Write needs
// update and sudo. Errors: errs.BadRequest.
func (s *Service) Write(ctx context.Context, c *node.Call, name string, req wire.QuotaRequest) error {
	if err := checkSupported(name, &req); err != nil {
		s.node.Reject(c.Origin, c, err)
		return err
	}
	q := stored.Quota{
		Name: name, Path: req.Path.Value, Per: cmp.Or(req.Per.Value, stored.QuotaPerSource), Rate: req.Rate.Value,
		Interval: int64(cmp.Or(req.Interval.Value, time.Second)), Block: int64(req.BlockInterval.Value),
	}
	v := node.Operation{Name: "sys/quotas/write", Need: policy.Update | policy.Sudo}
	// One at a time, so that all of them together keep the limit on their number.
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
			return nil, errs.Errorf(errs.BadRequest, "there are %d quotas already, and every request passes all of them; delete one first", maxQuotas)
		}
		a.Record.Fields = map[string]string{
			"quota": q.Name, "quota_path": q.Path, "per": q.Per, "rate": strconv.FormatFloat(q.Rate, 'g', -1, 64),
			"interval": time.Duration(q.Interval).String(), "block_interval": time.Duration(q.Block).String(),
		}
		return &state.PutQuota{Quota: q}, nil
	})
	return err
}

func checkQuota(q *stored.Quota) error {
	interval, block := time.Duration(q.Interval), time.Duration(q.Block)
	switch {
	case q.Name == "":
		return errs.Errorf(errs.BadRequest, "a quota needs a name")
	case gate.LooksSecret(q.Name) || gate.LooksSecret(q.Path):
		return errs.Errorf(errs.BadRequest, "the quota's name or path holds what looks like a token or a share, and both are shown to whom it limits")
	case !(q.Rate > 0) || math.IsInf(q.Rate, 0): // not a number is not over 0 either
		return errs.Errorf(errs.BadRequest, "'rate' is missing: a number of requests over 0, such as 100 or 0.5")
	case q.Rate > maxQuotaBurst:
		return errs.Errorf(errs.BadRequest, "'rate' is at most %d, which is as good as no limit, not %v", int64(maxQuotaBurst), q.Rate)
	case interval < minInterval || interval > maxQuotaTime:
		return errs.Errorf(errs.BadRequest, "'interval' is 1 ms to 24 h, not %s", interval)
	case float64(interval)/q.Rate > float64(maxQuotaTime):
		return errs.Errorf(errs.BadRequest, "'rate' and 'interval' let less than one request a day through; to close a path, deny it with a policy")
	case block < 0 || block > maxQuotaTime:
		return errs.Errorf(errs.BadRequest, "'block_interval' is 0 to 24 h, not %s", block)
	}
	return checkQuotaPath(q.Path)
}

// checkSupported refuses what Vault's clients may ask for and this server does not
// do, unless it is what happens anyway.
func checkSupported(name string, req *wire.QuotaRequest) error {
	unsupported := func(text string) error { return errs.Rephrase(errs.Unsupported, text) }
	switch {
	case req.Name.Value != "" && req.Name.Value != name:
		return errs.Rephrase(errs.BadRequest, "'name' is another one than in the path")
	case req.Type.Value != "" && req.Type.Value != wire.QuotaType:
		return unsupported("the only type of quota is " + wire.QuotaType)
	case req.Per.Value != "" && req.Per.Value != wire.QuotaPerSource && req.Per.Value != wire.QuotaPerToken && req.Per.Value != wire.QuotaPerApplication:
		return errs.Rephrase(errs.BadRequest, "'per' is source (each address, before authentication), token (each token, after it) or application (each application)")
	case req.Role.Value != "":
		return unsupported("quotas by role are not supported")
	case req.Inheritable.Value && strings.TrimSuffix(req.Path.Value, "*") != "":
		return unsupported("inheritable means all namespaces, and there is one; leave it out")
	case req.GroupBy.Value != "" && (req.GroupBy.Value != "ip" || req.Per.Value == wire.QuotaPerToken || req.Per.Value == wire.QuotaPerApplication):
		return unsupported("group_by is ip, or absent with per=token or per=application")
	case req.SecondaryRate.Value != 0:
		return unsupported("secondary_rate is not supported; write a second quota")
	}
	return nil
}

func quotaCount(st *state.State) (n int) {
	st.Quotas(func(*stored.Quota) { n++ })
	return n
}

// Read returns a rate limit. It needs read and sudo. Errors: errs.NotFound.
func (s *Service) Read(c *node.Call, name string) (wire.QuotaData, error) {
	var out wire.QuotaData
	err := s.node.Read(c, node.Operation{Name: "sys/quotas/read", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error {
		q := c.View.Quota(name)
		if q == nil {
			return errs.NotFound
		}
		out = wire.QuotaData{
			Type: wire.QuotaType, Name: q.Name, Path: q.Path, Per: q.Per, Rate: q.Rate, Inheritable: q.Path == "",
			Interval: wire.DurationOf(time.Duration(q.Interval)), BlockInterval: wire.DurationOf(time.Duration(q.Block)),
		}
		return nil
	})
	return out, err
}

// List returns the names of the rate limits, sorted. It needs list and
// sudo. Errors: errs.NotFound when there are none.
func (s *Service) List(c *node.Call) ([]string, error) {
	var names []string
	err := s.node.Read(c, node.Operation{Name: "sys/quotas/list", Need: policy.List | policy.Sudo}, func(*gate.Admission) error {
		c.View.Quotas(func(q *stored.Quota) { names = append(names, q.Name) })
		if names == nil {
			return errs.NotFound
		}
		return nil
	})
	return names, err
}

// Delete removes a rate limit; one that does not exist is no error. It needs
// delete and sudo.
func (s *Service) Delete(ctx context.Context, c *node.Call, name string) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/quotas/delete", Need: policy.Delete | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"quota": name}
		return &state.DeleteQuota{Name: name}, nil
	})
	return err
}

// ReadQuotaConfig lets whoever may read rate limits know what they share.
func (s *Service) ReadQuotaConfig(c *node.Call) (wire.QuotaConfig, error) {
	return wire.QuotaConfig{ExemptPaths: []string{}}, s.node.Read(c, node.Operation{Name: "sys/quotas/read", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error { return nil })
}

// WriteQuotaConfig takes what is so already. It needs update and sudo. Error: errs.Unsupported.
func (s *Service) WriteQuotaConfig(_ context.Context, c *node.Call, req wire.QuotaConfigRequest) error {
	return s.node.Read(c, node.Operation{Name: "sys/quotas/write", Need: policy.Update | policy.Sudo}, func(*gate.Admission) error {
		switch {
		case req.AuditLogging.Value:
			return errs.Errorf(errs.Unsupported, "refusals by rate limits are recorded within limits, so that a flood cannot fill the disk, and not each of them")
		case req.ResponseHeaders.Value:
			return errs.Errorf(errs.Unsupported, "refusals by rate limits have the Retry-After header, and no others are supported")
		case len(req.ExemptPaths) > 0:
			return errs.Errorf(errs.Unsupported, "no path can be exempt from all rate limits; write them for the paths that they are for")
		}
		return nil
	})
}
