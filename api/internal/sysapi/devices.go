package sysapi

import (
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/kms"
)

// DeviceRoutes returns the route that reports on the devices that store signing keys.
func DeviceRoutes(k *kms.Service) []*rest.Route {
	return []*rest.Route{{
		Methods:   "GET",
		Path:      "sys/devices",
		Operation: "sys/devices",
		Effect:    rest.SlowRead,
		Summary:   "Report the state of each signing device, such as an HSM, on every node.",
		Handler:   rest.Fetch(k.Sys.Devices),

		// This route doesn't check the path, but every route that adopts a key does.
		FurtherPolicyPath: "sys/devices/{name}",
		FurtherNeedsSudo:  true,
	}}
}
