package seal

import "time"

// TokenStatus describes the token with which a Wrapper authenticates to its external KMS,
// as of the last attempt to renew it. It holds no secret.
type TokenStatus struct {
	Known    bool      // the KMS has reported the token's lifetime
	Expires  time.Time // zero if the token does not expire, or if that is not known
	Warning  string    // why auto-unseal may stop working, or ""; safe to show publicly
	Detail   string    // the error of a failed renewal, with addresses and paths: for the log only
	Failures uint64    // failed renewals since the start
}

// TTL returns the remaining lifetime, 0 once the token has expired. ok is false if no
// expiry is known.
func (s TokenStatus) TTL() (ttl time.Duration, ok bool) {
	return max(0, time.Until(s.Expires)), !s.Expires.IsZero()
}
