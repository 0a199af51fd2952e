package client

import (
	"crypto"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestSignerRetriesAnUnknownOutcomeOnlyUnderARule(t *testing.T) {
	const key = `"name":"k","type":"ed25519","supports_signing":true,"latest_version":1,
		"keys":{"1":{"public_key":"11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="}}`
	for rule, retries := range map[string]bool{"": false, `,"approval_rule":{"required":1}`: true} {
		s := serve(t, data("{"+key+rule+"}"), refuse(409, wire.OutcomeUnknown), data(`{"signature":"vault:v1:YQ=="}`))
		c, _ := connect(t, Config{}, s)
		signer, err := c.Transit("transit").Signer(t.Context(), "k", SignerOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := signer.Sign(nil, []byte("a"), crypto.Hash(0)); (err == nil) != retries {
			t.Errorf("with the rule %q: %v", rule, err)
		}
	}
}
