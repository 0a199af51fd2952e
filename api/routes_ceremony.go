package api

import "github.com/signet-kms/signet/kms"

// ceremonyRoutes returns the routes for a new root token and for a rekey. Vault and OpenBao have
// the same steps under different paths. Signet has one set of shares, so the paths for recovery
// shares are aliases.
func ceremonyRoutes(service *kms.Service) (routes []*route) {
	k := service.Ceremony
	for _, base := range []string{"sys/generate-root-token", "sys/generate-root"} {
		routes = append(routes, []*route{
			{methods: "GET", pattern: base + "/attempt", action: "sys/generate-root/status",
				auth: shares, vault: true,
				doc: "Describe this node's ceremony for a root token.", serve: ceremonyRead(k.RootStatus)},
			{methods: "POST PUT", pattern: base + "/attempt", action: "sys/generate-root/start",
				auth: shares, vault: true, timeout: quick,
				doc: "Start a ceremony for a root token.", serve: ceremonyStep(k.StartRoot)},
			{methods: "DELETE", pattern: base + "/attempt", action: "sys/generate-root/cancel",
				auth: shares, vault: true, body: controlBody, timeout: quick,
				doc: "Cancel the ceremony for a root token.", serve: update(k.CancelRoot)},
			{methods: "POST PUT", pattern: base + "/update", action: "sys/generate-root/share",
				auth: shares, vault: true,
				doc:   "Submit a share. The last one returns the encoded root token.",
				serve: ceremonyStep(k.SubmitRootShare)},
		}...)
	}
	for _, base := range []string{"sys/rotate/root", "sys/rotate/recovery", "sys/rekey", "sys/rekey-recovery-key"} {
		routes = append(routes, []*route{
			{methods: "GET", pattern: base + "/init", action: "sys/rekey/status", auth: shares, vault: true,
				doc: "Describe this node's rekey.", serve: ceremonyRead(k.RekeyStatus)},
			{methods: "POST PUT", pattern: base + "/init", action: "sys/rekey/start",
				auth: shares, vault: true, timeout: quick,
				doc: "Start a rekey.", serve: ceremonyStep(k.StartRekey)},
			{methods: "DELETE", pattern: base + "/init", action: "sys/rekey/cancel",
				auth: shares, vault: true, body: controlBody, timeout: quick,
				doc: "Cancel the rekey.", serve: update(k.CancelRekey)},
			{methods: "POST PUT", pattern: base + "/update", action: "sys/rekey/share",
				auth: shares, vault: true, timeout: making,
				doc:   "Submit an old share. The last one returns the new shares.",
				serve: ceremonyStep(k.SubmitOldShare)},
			{methods: "GET", pattern: base + "/verify", action: "sys/rekey/status", auth: shares, vault: true,
				doc: "Describe the verification of the new shares.", serve: ceremonyRead(k.VerificationStatus)},
			{methods: "POST PUT", pattern: base + "/verify", action: "sys/rekey/verify",
				auth: shares, vault: true, timeout: making,
				doc:   "Send a new share back. The last one makes the new shares take effect.",
				serve: ceremonyStep(k.SubmitNewShare)},
			{methods: "DELETE", pattern: base + "/verify", action: "sys/rekey/verify-restart",
				auth: shares, vault: true, body: controlBody, timeout: quick,
				doc: "Restart the verification under a new nonce.", serve: ceremonyStep(k.RestartVerification)},
		}...)
	}
	return append(routes,
		&route{methods: "GET", pattern: "sys/rotate/root/result", action: "sys/rekey/result",
			doc:   "Describe the last rekey and the data that earlier shares still open. Needs sudo.",
			serve: ceremonyRead(k.RekeyResult)})
}
