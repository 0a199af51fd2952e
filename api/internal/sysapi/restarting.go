package sysapi

import (
	"net/http"
	"strconv"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
)

// RestartingNode is the public status of a sealed node, which it keeps while it restarts.
type RestartingNode struct {
	NodeID string
	Seal   wire.SealStatus
}

// Handler responds for the node while its service is closed. The function why returns the cause of the delay.
//
// The routes that report the status work as at any sealed node, so that a liveness probe passes. All others get 503.
// There is no audit log at this point, so nothing but public data may be sent.
func (n RestartingNode) Handler(why func() string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, body := n.respond(r, why())

		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		if status == http.StatusServiceUnavailable {
			w.Header().Set(wire.HeaderRetryAfter, "1")
		}
		w.WriteHeader(status)
		_ = json.MarshalWrite(w, body) // an error means that the client is gone
	})
}

func (n RestartingNode) respond(r *http.Request, why string) (status int, body any) {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		switch r.URL.Path {
		case "/v1/sys/seal-status":
			seal := n.Seal
			seal.Version = versionFor(r, seal.Version)
			seal.Waiting = why
			return http.StatusOK, seal
		case "/v1/sys/health":
			return sealedStatus(r), n.health(why)
		case "/v1/sys/init":
			return http.StatusOK, wire.InitStatus{Initialized: true}
		case "/v1/sys/leader":
			return http.StatusOK, wire.Leader{HAEnabled: true}
		}
	}

	base := errs.Sealed
	if r.URL.Path == "/v1/sys/unseal" {
		base = errs.NoLeader // with this code, all releases of the CLI and the SDK send the share again
	}
	return rest.StandaloneError(errs.WithSubcode(wire.SubcodeRestarting, errs.Rephrase(base, sealedBecause(why))))
}

func (n RestartingNode) health(why string) wire.Health {
	return wire.Health{
		Initialized:   true,
		Sealed:        true,
		ServerTimeUTC: clock.Now().Unix(),
		Version:       n.Seal.Version,
		NodeID:        n.NodeID,
		Reason:        wire.Sealed,
		Subcode:       wire.SubcodeRestarting,
		Why:           sealedBecause(why),
	}
}

// sealedBecause begins with the text that Vault's clients match on.
func sealedBecause(why string) string { return errs.Sealed.Error() + ": " + why }

// sealedStatus returns the status that a health check asks a sealed node to respond with.
func sealedStatus(r *http.Request) int {
	status, err := strconv.Atoi(r.URL.Query().Get("sealedcode"))
	if err != nil || status < 200 || status > 599 {
		return http.StatusServiceUnavailable
	}
	return status
}
