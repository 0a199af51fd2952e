package client_test

import (
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/signettest"
)

func TestResponseWithoutABodyHasARequestID(t *testing.T) {
	t.Parallel()
	var requestID string
	ctx := client.OnRequestID(t.Context(), func(id string) { requestID = id })

	policy := `path "transit/sign/*" { capabilities = ["update"] }`
	check(t, signettest.Start(t).Client.Sys().WritePolicy(ctx, "web", policy))

	if len(requestID) != 36 {
		t.Errorf("got the request ID %q, want a UUID", requestID)
	}
}
