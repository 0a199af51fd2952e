package sysapi

import (
	"net/http/httptest"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
)

func TestAcceptsFollower(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]bool{
		"standbyok": true, "standbyok=": true, "perfstandbyok=True": true, "standbyok=0&perfstandbyok=1": true, "standbyok=on": true, "standbyok=x": true,
		"": false, "standbyok=false": false, "standbyok=0": false, "standbyok=No": false, "perfstandbyok=False": false,
	} {
		if got := rest.QueryOf[healthQuery](&rest.Request{HTTP: httptest.NewRequest("GET", "/?"+query, nil)}).acceptsFollower(); got != want {
			t.Errorf("%q: %v", query, got)
		}
	}
}
