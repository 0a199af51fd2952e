package quota

import (
	"context"
	"math"
	"strconv"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// Quota is a rate limit. A request must have room at every quota that covers its
// path, so two on one path make two windows.
type Quota struct {
	Name           string
	Path           string        // see quotaPath: "" everything, "transit/" and "transit" a mount, "transit/sign/*" a beginning
	PerToken       bool          // each token after authentication; otherwise each source address before it
	PerApplication bool          // each application, all its tokens together; who has none is not limited. Not with PerToken
	Rate           float64       // requests in an interval; as many, rounded up, may come at once
	Interval       time.Duration // 1 ms to 24 h
	Block          time.Duration // how long whoever goes over is refused everything; 0 to 24 h
}

// Limits of quotas.
const (
	maxQuotas    = 128
	minInterval  = time.Millisecond
	maxQuotaTime = 24 * time.Hour // of an interval, a block, and from one request to the next
)

// Write makes a rate limit or replaces it, from the next request on. It needs
// update and sudo. Errors: errs.BadRequest.
func (s *Service) Write(ctx context.Context, c *node.Call, q Quota) error {
	v := node.Verb{Operation: "sys/quotas/write", Need: policy.Update | policy.Sudo}
	// One at a time, so that all of them together keep the limit on their number.
	unlock, err := s.node.LockToWrite(ctx, c, v.Operation, "sys/quotas", v.Need)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"quota": q.Name}
		if err := q.check(); err != nil {
			return nil, err
		}
		if c.View.Quota(q.Name) == nil && quotaCount(c.View.State) >= maxQuotas {
			return nil, errs.Errorf(errs.BadRequest, "there are %d quotas already, and every request passes all of them; delete one first", maxQuotas)
		}
		put := q.state()
		a.Record.Fields = map[string]string{
			"quota": put.Name, "quota_path": put.Path, "per": put.Per, "rate": strconv.FormatFloat(put.Rate, 'g', -1, 64),
			"interval": q.Interval.String(), "block_interval": q.Block.String(),
		}
		return &state.PutQuota{Quota: put}, nil
	})
	return err
}

func (q *Quota) check() error {
	switch {
	case q.PerToken && q.PerApplication:
		return errs.Errorf(errs.BadRequest, "a quota is per token or per application")
	case q.Name == "":
		return errs.Errorf(errs.BadRequest, "a quota needs a name")
	case gate.LooksSecret(q.Name) || gate.LooksSecret(q.Path):
		return errs.Errorf(errs.BadRequest, "the quota's name or path holds what looks like a token or a share, and both are shown to whom it limits")
	case !(q.Rate > 0) || math.IsInf(q.Rate, 0): // not a number is not over 0 either
		return errs.Errorf(errs.BadRequest, "'rate' is missing: a number of requests over 0, such as 100 or 0.5")
	case q.Rate > maxQuotaBurst:
		return errs.Errorf(errs.BadRequest, "'rate' is at most %d, which is as good as no limit, not %v", int64(maxQuotaBurst), q.Rate)
	case q.Interval < minInterval || q.Interval > maxQuotaTime:
		return errs.Errorf(errs.BadRequest, "'interval' is 1 ms to 24 h, not %s", q.Interval)
	case float64(q.Interval)/q.Rate > float64(maxQuotaTime):
		return errs.Errorf(errs.BadRequest, "'rate' and 'interval' let less than one request a day through; to close a path, deny it with a policy")
	case q.Block < 0 || q.Block > maxQuotaTime:
		return errs.Errorf(errs.BadRequest, "'block_interval' is 0 to 24 h, not %s", q.Block)
	}
	return checkQuotaPath(q.Path)
}

func (q *Quota) state() state.Quota {
	per := state.QuotaPerSource
	switch {
	case q.PerToken:
		per = state.QuotaPerToken
	case q.PerApplication:
		per = state.QuotaPerApplication
	}
	return state.Quota{Name: q.Name, Path: q.Path, Per: per, Rate: q.Rate, Interval: int64(q.Interval), Block: int64(q.Block)}
}

func quotaCount(st *state.State) (n int) {
	st.Quotas(func(*state.Quota) { n++ })
	return n
}

// Read returns a rate limit. It needs read and sudo. Errors: errs.NotFound.
func (s *Service) Read(c *node.Call, name string) (Quota, error) {
	var out Quota
	err := s.node.Read(c, node.Verb{Operation: "sys/quotas/read", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error {
		q := c.View.Quota(name)
		if q == nil {
			return errs.NotFound
		}
		out = Quota{
			Name: q.Name, Path: q.Path, PerToken: q.Per == state.QuotaPerToken, PerApplication: q.Per == state.QuotaPerApplication, Rate: q.Rate,
			Interval: time.Duration(q.Interval), Block: time.Duration(q.Block),
		}
		return nil
	})
	return out, err
}

// List returns the names of the rate limits, sorted. It needs list and
// sudo. Errors: errs.NotFound when there are none.
func (s *Service) List(c *node.Call) ([]string, error) {
	var names []string
	err := s.node.Read(c, node.Verb{Operation: "sys/quotas/list", Need: policy.List | policy.Sudo}, func(*gate.Admission) error {
		c.View.Quotas(func(q *state.Quota) { names = append(names, q.Name) })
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
	_, err := s.node.Write(ctx, c, node.Verb{Operation: "sys/quotas/delete", Need: policy.Delete | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"quota": name}
		return &state.DeleteQuota{Name: name}, nil
	})
	return err
}

// QuotaConfig asks for what all rate limits share. The zero value is how it is.
type QuotaConfig struct {
	RecordAll bool     // every refusal is recorded
	Headers   bool     // answers say how many requests are left
	Exempt    []string // paths without limits
}

// ReadQuotaConfig lets whoever may read rate limits know what they share.
func (s *Service) ReadQuotaConfig(c *node.Call) error {
	return s.node.Read(c, node.Verb{Operation: "sys/quotas/read", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error { return nil })
}

// WriteQuotaConfig takes what is so already. It needs update and sudo. Error: errs.Unsupported.
func (s *Service) WriteQuotaConfig(c *node.Call, q QuotaConfig) error {
	return s.node.Read(c, node.Verb{Operation: "sys/quotas/write", Need: policy.Update | policy.Sudo}, func(*gate.Admission) error {
		switch {
		case q.RecordAll:
			return errs.Errorf(errs.Unsupported, "refusals by rate limits are recorded within limits, so that a flood cannot fill the disk, and not each of them")
		case q.Headers:
			return errs.Errorf(errs.Unsupported, "refusals by rate limits have the Retry-After header, and no others are supported")
		case len(q.Exempt) > 0:
			return errs.Errorf(errs.Unsupported, "no path can be exempt from all rate limits; write them for the paths that they are for")
		}
		return nil
	})
}
