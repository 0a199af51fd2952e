//go:build openbao

package vaultclient

//nolint:staticcheck // existing programs still use the deprecated Rekey calls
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
		"RotateRoot": {
			s.RotateRootStatus, s.RotateRootInit, s.RotateRootUpdate, s.RotateRootCancel,
			s.RotateRootVerificationStatus, s.RotateRootVerificationUpdate, s.RotateRootVerificationCancel,
		},
		"RotateRecovery": {
			s.RotateRecoveryStatus, s.RotateRecoveryInit, s.RotateRecoveryUpdate, s.RotateRecoveryCancel,
			s.RotateRecoveryVerificationStatus, s.RotateRecoveryVerificationUpdate, s.RotateRecoveryVerificationCancel,
		},
	}
}
