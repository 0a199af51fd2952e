package sysapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
)

// CeremonyRoutes returns the routes for a new root token and for a rekey. Vault and OpenBao have
// the same steps under different paths. Signet has one set of shares, so the paths for recovery
// shares are aliases.
func CeremonyRoutes(service *kms.Service) (routes []*rest.Route) {
	k := service.Ceremony
	for _, base := range []string{"sys/generate-root-token", "sys/generate-root"} {
		routes = append(routes, []*rest.Route{
			{Methods: "GET", Path: base + "/attempt", Operation: "sys/generate-root/status",
				Auth: rest.ByShares, Vault: true,
				Summary: "Describe this node's ceremony for a root token.", Handler: ceremonyRead(k.RootStatus)},
			{Methods: "POST PUT", Path: base + "/attempt", Operation: "sys/generate-root/start",
				Auth: rest.ByShares, Vault: true, Effect: rest.NoWrite,
				Summary: "Start a ceremony for a root token.", Handler: ceremonyStep(k.StartRoot)},
			{Methods: "DELETE", Path: base + "/attempt", Operation: "sys/generate-root/cancel",
				Auth: rest.ByShares, Vault: true, Body: rest.ControlBody, Effect: rest.NoWrite,
				Summary: "Cancel the ceremony for a root token.", Handler: rest.Update(k.CancelRoot)},
			{Methods: "POST PUT", Path: base + "/update", Operation: "sys/generate-root/share",
				Auth: rest.ByShares, Vault: true,
				Summary: "Submit a share. The last one returns the encoded root token.",
				Handler: ceremonyStep(k.SubmitRootShare)},
		}...)
	}
	for _, base := range []string{"sys/rotate/root", "sys/rotate/recovery", "sys/rekey", "sys/rekey-recovery-key"} {
		routes = append(routes, []*rest.Route{
			{Methods: "GET", Path: base + "/init", Operation: "sys/rekey/status", Auth: rest.ByShares, Vault: true,
				Summary: "Describe this node's rekey.", Handler: ceremonyRead(k.RekeyStatus)},
			{Methods: "POST PUT", Path: base + "/init", Operation: "sys/rekey/start",
				Auth: rest.ByShares, Vault: true, Effect: rest.NoWrite,
				Summary: "Start a rekey.", Handler: ceremonyStep(k.StartRekey)},
			{Methods: "DELETE", Path: base + "/init", Operation: "sys/rekey/cancel",
				Auth: rest.ByShares, Vault: true, Body: rest.ControlBody, Effect: rest.NoWrite,
				Summary: "Cancel the rekey.", Handler: rest.Update(k.CancelRekey)},
			{Methods: "POST PUT", Path: base + "/update", Operation: "sys/rekey/share",
				Auth: rest.ByShares, Vault: true, Timeout: rest.LongTimeout,
				Summary: "Submit an old share. The last one returns the new shares.",
				Handler: ceremonyStep(k.SubmitOldShare)},
			{Methods: "GET", Path: base + "/verify", Operation: "sys/rekey/status", Auth: rest.ByShares, Vault: true,
				Summary: "Describe the verification of the new shares.", Handler: ceremonyRead(k.VerificationStatus)},
			{Methods: "POST PUT", Path: base + "/verify", Operation: "sys/rekey/verify",
				Auth: rest.ByShares, Vault: true, Timeout: rest.LongTimeout,
				Summary: "Send a new share back. The last one makes the new shares take effect. " +
					"With the verification `receipt`, send only the nonce.",
				Handler: ceremonyStep(k.SubmitNewShare).Requiring("nonce")},
			{Methods: "DELETE", Path: base + "/verify", Operation: "sys/rekey/verify-restart",
				Auth: rest.ByShares, Vault: true, Body: rest.ControlBody, Effect: rest.NoWrite,
				Summary: "Restart the verification under a new nonce.", Handler: ceremonyStep(k.RestartVerification)},
		}...)
	}
	routes = append(routes,
		&rest.Route{Methods: "GET", Path: "sys/rotate/root/result", Operation: "sys/rekey/result",
			Summary: "Describe the last rekey and the data that earlier shares still open. Needs sudo.",
			Handler: ceremonyRead(k.RekeyResult)})

	for _, r := range routes {
		r.NodeLocal = true
		r.IgnoresIdempotencyKey = r.Auth == rest.ByShares // a ceremony counts each share once anyway

		// A step declares its response with and without the envelope, and each path has one of them.
		if both := r.Handler.Responses; len(both) == 2 && rest.VaultCeremony(r.Path) == "" {
			r.Handler.Responses = both[:1]
		} else if len(both) == 2 {
			r.Handler.Responses = both[1:]
		}
	}
	return routes
}

// ceremonyStep is like [rest.Write], but allows time for an external KMS, and omits the envelope on
// Vault's paths.
func ceremonyStep[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) rest.Handler {
	return rest.Handle(func(rq *rest.Request, in *Req) (any, error) {
		if warned := rq.Warnings().Warned(errs.Normal); len(warned) > 0 && strings.HasSuffix(rq.Route.Operation, "/start") {
			// A misspelt pgp_keys or require_verification must not start a less safe ceremony.
			err := errs.New(http.StatusBadRequest, wire.UnknownField, "the operation was not started: "+warned[0])
			return nil, err
		}
		ctx, cancel := wrappingContext(rq, rq.HTTP.Context())
		defer cancel()
		out, err := method(ctx, rq.Call, *in)
		if rest.VaultCeremony(rq.Route.Path) == "" {
			return out, err
		}
		return rest.Bare[Resp]{Value: out}, err
	}).Returning(rest.ResponseOf[Resp](), rest.ResponseOf[rest.Bare[Resp]]())
}

// ceremonyRead is like [ceremonyStep], for a method without a request body.
func ceremonyRead[Resp any](method func(context.Context, *kms.Call) (Resp, error)) rest.Handler {
	return ceremonyStep(func(ctx context.Context, c *kms.Call, _ rest.Nothing) (Resp, error) { return method(ctx, c) })
}
