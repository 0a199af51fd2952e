package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// Devices returns the state of each device, such as an HSM, on every node. A server before 0.7.0 has no such route.
//
// To adopt a key from a device, set Device and DeviceKey in the request of [Transit.ImportKey],
// [Transit.ImportVersion], [JWT.WriteIssuer], or [JWT.RotateTo]. The result's Adoption field describes the key. An
// adoption is permanent, so try it with DryRun first.
func (s Sys) Devices(ctx context.Context) (wire.DeviceList, error) {
	cl := call{method: http.MethodGet, path: "sys/devices"}
	return fetch[wire.DeviceList](ctx, s.c, cl)
}
