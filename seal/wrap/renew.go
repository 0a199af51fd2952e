package wrap

import (
	"context"
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/signet-kms/signet/seal"
)

const (
	minRenewWait  = 250 * time.Millisecond
	maxRenewWait  = time.Hour // renew at least this often, even with a long TTL, to notice if the token was revoked
	maxRenewRetry = 30 * time.Second
	tokenFilePoll = time.Second
)

const replaceToken = "; replace it with a periodic orphan token"

// TokenStatus returns the result of KeepToken's latest renewal attempt. It returns false until the
// first attempt has finished.
func (t *Transit) TokenStatus() (status seal.TokenStatus, ok bool) {
	if s := t.status.Load(); s != nil {
		return *s, true
	}
	return seal.TokenStatus{}, false
}

// KeepToken keeps renewing the token for the external KMS until ctx ends. It renews after half the
// token's remaining lifetime or after an hour, whichever is sooner. It also renews whenever the
// token file changes. It calls report after each attempt. Call KeepToken only once per Transit.
func (t *Transit) KeepToken(ctx context.Context, report func(seal.TokenStatus)) {
	r := renewer{transit: t}
	for ctx.Err() == nil {
		file, _ := os.Stat(t.token.file) // file is nil if there is no token file
		r.attempt(ctx)
		if ctx.Err() != nil {
			return
		}
		report(r.status)
		t.status.Store(new(r.status))
		for due := time.Now().Add(r.wait()); time.Now().Before(due) && ctx.Err() == nil && !changed(t.token.file, file); {
			sleep(ctx, min(tokenFilePoll, time.Until(due)))
		}
	}
}

// changed reports whether the file at path was created, replaced or written since the given
// FileInfo was taken. A nil FileInfo means that the file did not exist.
func changed(path string, before os.FileInfo) bool {
	now, err := os.Stat(path)
	return err == nil && (before == nil || !os.SameFile(before, now) || !now.ModTime().Equal(before.ModTime()))
}

// renewer holds the state that KeepToken carries from one token renewal to the next.
type renewer struct {
	transit *Transit
	status  seal.TokenStatus
	retry   time.Duration // delay before retrying a failed renewal; 0 after a success

	accessor string // accessor of the current token; the two fields below are reset when it changes
	granted  int64  // TTL in seconds that the token got at its last renewal, or at creation
	capped   bool   // true if renewals grant less and less time, as they do near the token's maximum TTL
}

// tokenInfo is the data of auth/token/lookup-self. Lifetimes are in seconds.
type tokenInfo struct {
	Accessor    string `json:"accessor"`
	TTL         int64  `json:"ttl"`         // remaining lifetime; 0 if unlimited or under one second
	ExpireTime  string `json:"expire_time"` // "" if the token never expires; the time itself is unused, because the KMS's clock may differ from ours
	CreationTTL int64  `json:"creation_ttl"`
	ExplicitMax int64  `json:"explicit_max_ttl"`
	Period      int64  `json:"period"`
	NumUses     int64  `json:"num_uses"` // uses left; 0 if unlimited, negative once exhausted
	Role        string `json:"role"`
	Renewable   bool   `json:"renewable"`
	Orphan      bool   `json:"orphan"`
}

func (i tokenInfo) expires() bool { return i.TTL > 0 || i.ExpireTime != "" }

// attempt renews the token once and updates status.
func (r *renewer) attempt(ctx context.Context) {
	info, err := r.lookUp(ctx)
	if err == nil && info.expires() && info.Renewable {
		err = r.renew(ctx)
	}
	if err == nil {
		r.retry, r.status.Warning, r.status.Detail = 0, r.warning(info), ""
		return
	}
	why := "see the server log for the cause"
	if statusOf(err) == http.StatusForbidden {
		why = "it has expired or was revoked, or its policies do not allow auth/token/lookup-self and renew-self"
	}
	r.retry = min(max(2*r.retry, time.Second), maxRenewRetry)
	r.status.Failures++
	r.status.Warning, r.status.Detail = "its token could not be renewed: "+why, r.transit.failure(err, "").Error()
}

func (r *renewer) lookUp(ctx context.Context) (tokenInfo, error) {
	var out struct {
		Data *tokenInfo `json:"data"`
	}
	err := r.transit.call(ctx, http.MethodGet, "auth/token/lookup-self", nil, &out)
	if statusOf(err) == http.StatusForbidden && r.status.Known {
		r.expiresIn(0) // the KMS now rejects a token that used to work, so treat it as expired
	}
	if err != nil {
		return tokenInfo{}, err
	}
	info := out.Data
	if info == nil {
		return tokenInfo{}, errBadResponse
	}
	if !r.status.Known || info.Accessor != r.accessor {
		r.accessor, r.granted, r.capped = info.Accessor, info.CreationTTL, false
	}
	r.status.Known, r.status.Expires = true, time.Time{}
	if info.expires() {
		r.expiresIn(info.TTL)
	}
	return *info, nil
}

func (r *renewer) renew(ctx context.Context) error {
	var out struct {
		Auth *struct {
			LeaseDuration int64 `json:"lease_duration"` // the token's new TTL in seconds
		} `json:"auth"`
	}
	began := time.Now()
	err := r.transit.call(ctx, http.MethodPost, "auth/token/renew-self", struct{}{}, &out)
	switch {
	case statusOf(err) == http.StatusBadRequest:
		return errors.New("responded with 400: the token has reached its maximum lifetime, or its role was deleted")
	case err != nil:
		return err
	case out.Auth == nil:
		return errBadResponse
	}
	// A renewal that grants less time than the previous one suggests that the token is nearing its
	// maximum lifetime. Rounding and latency can also take off a few seconds, so allow some slack.
	// The slack no longer applies once the token is known to be near that limit.
	granted, slack := out.Auth.LeaseDuration, 1+int64(time.Since(began)/time.Second)
	r.capped = granted < r.granted-slack || r.capped && (granted < r.granted || granted <= 1)
	r.granted = granted
	r.expiresIn(granted)
	return nil
}

func (r *renewer) expiresIn(seconds int64) {
	r.status.Expires = time.Now().Add(time.Duration(seconds) * time.Second)
}

// warning returns the most urgent reason why the token will expire despite renewal, or "".
func (r *renewer) warning(i tokenInfo) string {
	switch {
	case i.expires() && !i.Renewable:
		return "its token is not renewable" + replaceToken
	case i.NumUses != 0:
		return "its token has a limited number of uses, and each renewal consumes one" + replaceToken
	case r.capped:
		return "the last renewal gave its token less time than before, so it is nearing its maximum lifetime" + replaceToken
	case i.ExplicitMax > 0:
		return "its token has an explicit_max_ttl, which no renewal extends" + replaceToken
	// Warn if the token is not periodic. Skip tokens with a role, because the role may set a period
	// that lookup-self does not show.
	case i.expires() && i.Period == 0 && i.Role == "":
		return "its token is not periodic and will expire at its maximum lifetime" + replaceToken
	case !i.Orphan:
		return "its token is not an orphan, so it will be revoked with the token that created it" + replaceToken
	}
	return ""
}

// wait returns the delay until the next renewal attempt.
func (r *renewer) wait() time.Duration {
	wait := maxRenewWait
	if r.retry > 0 {
		wait = r.retry
	}
	if ttl, ok := r.status.TTL(); ok && (ttl > 0 || r.retry == 0) {
		wait = min(wait, ttl/2)
	}
	return max(wait, minRenewWait)
}
