package api

import "net/netip"

// Proxies says which peers may speak for their clients.
type Proxies struct {
	Authorized []netip.Prefix
}
