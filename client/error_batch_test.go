package client

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestFailedBatchKeepsResultsOutOfErrors(t *testing.T) {
	t.Parallel()
	const results = `"data":{"batch_results":[{"plaintext":"c2VjcmV0"},{"error":"too old","code":"version_too_old"}]}`

	for body, want := range map[string]string{
		`{` + results + `}`:                            "index 1 failed: too old",
		`{` + results + `,"errors":["1 of 2 failed"]}`: "1 of 2 failed",
	} {
		c, _ := connect(t, Config{}, serve(t, reply(400, body), reply(400, body)))

		_, err := c.Raw(t.Context(), "POST", "transit/decrypt/k", nil)
		if !hasCode(err, wire.VersionTooOld) {
			t.Fatalf("got %v, want the failed item's code", err)
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if strings.Contains(err.Error(), "c2VjcmV0") {
			t.Errorf("the error contains a plaintext: %v", err)
		}

		request := wire.DecryptRequest{BatchInput: make([]wire.DecryptItem, 2)}
		got, err := c.Transit("transit").DecryptBatch(t.Context(), "k", request)
		if err != nil {
			t.Fatalf("DecryptBatch: %v", err)
		}
		if !got[0].Plaintext.IsSet() {
			t.Error("DecryptBatch lost the result of the valid item")
		}
	}
}
