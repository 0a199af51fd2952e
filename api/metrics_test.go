package api

import (
	"regexp"
	"testing"
)

func TestEmptyListCountsAsASuccess(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "LIST", "/v1/jwt/issuers", rootToken, "")
	do(s, "GET", "/v1/sys/policies/acl?list=true&after=zz", rootToken, "")
	if text := do(s, "GET", "/v1/sys/metrics", rootToken, "").Body.String(); regexp.MustCompile(`code="not_found"`).MatchString(text) ||
		!regexp.MustCompile(`code="",operation="jwt/issuers/list"} 1`).MatchString(text) {
		t.Error(text)
	}
}
