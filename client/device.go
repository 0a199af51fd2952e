package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"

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

// DeviceKeys returns all keys in a device whose labels begin with its key_prefix, with their owners. It fetches them
// one page at a time. A server before 0.8.0 has no such route.
func (s Sys) DeviceKeys(ctx context.Context, device string) (wire.DeviceKeyList, error) {
	path, err := join("sys/devices", device, "keys")
	if err != nil {
		return wire.DeviceKeyList{}, err
	}

	all := wire.DeviceKeyList{Keys: []wire.DeviceKey{}}
	cl := call{method: http.MethodGet, path: path}
	for {
		page, err := fetch[wire.DeviceKeyList](ctx, s.c, cl)
		if err != nil {
			return wire.DeviceKeyList{}, err
		}
		all.Node = page.Node
		all.Keys = append(all.Keys, page.Keys...)

		if page.Next == "" {
			return all, nil
		}
		if page.Next <= cl.query.Get("after") {
			return wire.DeviceKeyList{}, errors.New("the server repeated a page of the device's keys")
		}
		cl.query = url.Values{"after": {page.Next}}
	}
}
