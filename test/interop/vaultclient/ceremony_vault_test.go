//go:build !openbao

package vaultclient

import "testing"

func rekeyFamilies(c *client) map[string]rekeyCalls {
	s := c.Sys()
	return map[string]rekeyCalls{
		"Rekey": {
			s.RekeyStatus, s.RekeyInit, s.RekeyUpdate, s.RekeyCancel,
			s.RekeyVerificationStatus, s.RekeyVerificationUpdate, s.RekeyVerificationCancel,
		},
		"RekeyRecoveryKey": {
			s.RekeyRecoveryKeyStatus, s.RekeyRecoveryKeyInit, s.RekeyRecoveryKeyUpdate, s.RekeyRecoveryKeyCancel,
			s.RekeyRecoveryKeyVerificationStatus, s.RekeyRecoveryKeyVerificationUpdate, s.RekeyRecoveryKeyVerificationCancel,
		},
	}
}

func TestRekeyCancelWithNonce(t *testing.T) {
	t.Parallel()
	s := dev(t).Sys()
	for _, cancel := range []func(string) error{s.RekeyCancelWithNonce, s.RekeyRecoveryKeyCancelWithNonce} {
		nonce := must[*rekeyStatus](t)(s.RekeyInit(&rekeyRequest{SecretShares: 1, SecretThreshold: 1})).Nonce
		wantStatus(t, cancel("other"), 400, "nonce")
		wantNil(t, cancel(nonce))
		if must[*rekeyStatus](t)(s.RekeyStatus()).Started {
			t.Error("the rekey is still running")
		}
	}
}
