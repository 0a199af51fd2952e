package quota

import (
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/policy"
)

// quotaPath selects the requests that a quota applies to:
//
//	""                 all requests, including those with a malformed path
//	"transit/sign/*"   paths that start with the text before the '*'
//	"transit/sign/a"   that path and everything below it; a trailing slash is
//	                   ignored, since Vault writes mounts both ways
type quotaPath struct {
	text string
	glob bool // the quota's path ended in '*', so it matches by prefix
}

func newQuotaPath(path string) quotaPath {
	if text, glob := strings.CutSuffix(path, "*"); glob {
		return quotaPath{text, true}
	}
	path = strings.TrimSuffix(path, "/")
	return quotaPath{path, path == ""}
}

// covers reports whether the quota applies to path. A malformed request path is passed as "", which
// only a global quota covers.
func (q quotaPath) covers(path string) bool {
	if !strings.HasPrefix(path, q.text) {
		return false
	}
	return q.glob || len(path) == len(q.text) || path[len(q.text)] == '/'
}

// Covers reports whether a rate limit with the path limit applies to a request path.
func Covers(limit, path string) bool { return newQuotaPath(limit).covers(path) }

// checkQuotaPath rejects a quota path that cannot match any request subject to rate limiting,
// because such a quota would silently do nothing. Error: errs.BadRequest.
func checkQuotaPath(path string) error {
	if path == "" {
		return nil
	}
	if strings.HasPrefix(path, "/") {
		return errs.Invalid("path", "must not start with a slash or v1/; for example, transit/sign/web")
	}
	if err := policy.ValidPattern(path); err != nil {
		return errs.InField("path", errs.Errorf(errs.BadRequest, "'path': %v", err))
	}
	if strings.Contains(path, "+") {
		return errs.InField("path", errs.Errorf(errs.BadRequest, "'path': quotas do not support the '+' wildcard, only a trailing '*'"))
	}
	if neverLimited(strings.TrimSuffix(path, "/")) {
		return errs.InField("path", errs.Errorf(errs.BadRequest, "'path': this path can't be rate-limited, so that "+
			"a node can always be unsealed and sealed"))
	}
	return nil
}
