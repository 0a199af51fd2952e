package api

// ceremonyRoutes returns the routes for a new root token and for a rekey. Vault and OpenBao have
// the same steps under different paths. Signet has one set of shares, so the paths for recovery
// shares are aliases.
func (s *Server) ceremonyRoutes() (routes []*route) {
	k := s.kms.Ceremony
	for _, base := range []string{"sys/generate-root-token", "sys/generate-root"} {
		routes = append(routes, []*route{
			{"GET", base + "/attempt", noBody, quick, shares, vaultAPI, "sys/generate-root/status",
				"Describe this node's ceremony for a root token.", ceremonyRead(k.RootStatus)},
			{"POST PUT", base + "/attempt", publicBody, quick, shares, vaultAPI, "sys/generate-root/start",
				"Start a ceremony for a root token.", ceremonyStep(k.StartRoot)},
			{"DELETE", base + "/attempt", publicBody, quick, shares, vaultAPI, "sys/generate-root/cancel",
				"Cancel the ceremony for a root token.", update(k.CancelRoot)},
			{"POST PUT", base + "/update", publicBody, commit, shares, vaultAPI, "sys/generate-root/share",
				"Submit a share. The last one returns the encoded root token.", ceremonyStep(k.SubmitRootShare)},
		}...)
	}
	for _, base := range []string{"sys/rotate/root", "sys/rotate/recovery", "sys/rekey", "sys/rekey-recovery-key"} {
		routes = append(routes, []*route{
			{"GET", base + "/init", noBody, quick, shares, vaultAPI, "sys/rekey/status",
				"Describe this node's rekey.", ceremonyRead(k.RekeyStatus)},
			{"POST PUT", base + "/init", publicBody, quick, shares, vaultAPI, "sys/rekey/start",
				"Start a rekey.", ceremonyStep(k.StartRekey)},
			{"DELETE", base + "/init", publicBody, quick, shares, vaultAPI, "sys/rekey/cancel",
				"Cancel the rekey.", update(k.CancelRekey)},
			{"POST PUT", base + "/update", publicBody, making, shares, vaultAPI, "sys/rekey/share",
				"Submit an old share. The last one returns the new shares.", ceremonyStep(k.SubmitOldShare)},
			{"GET", base + "/verify", noBody, quick, shares, vaultAPI, "sys/rekey/status",
				"Describe the verification of the new shares.", ceremonyRead(k.VerificationStatus)},
			{"POST PUT", base + "/verify", publicBody, making, shares, vaultAPI, "sys/rekey/verify",
				"Send a new share back. The last one makes the new shares take effect.",
				ceremonyStep(k.SubmitNewShare)},
			{"DELETE", base + "/verify", publicBody, quick, shares, vaultAPI, "sys/rekey/verify-restart",
				"Restart the verification under a new nonce.", ceremonyStep(k.RestartVerification)},
		}...)
	}
	return append(routes,
		&route{"GET", "sys/rotate/root/result", noBody, quick, token, signetAPI, "sys/rekey/result",
			"Describe the last rekey and the data that earlier shares still open. Needs sudo.",
			ceremonyRead(k.RekeyResult)})
}
