package authstate

import (
	"errors"
	"net/netip"
)

// ParseBound parses one entry of a CIDR allow-list, such as token_bound_cidrs. The entry is an
// address or a prefix. IPv4-mapped IPv6 addresses are rejected: they would never match, because
// IPv4 clients are seen in their IPv4 form.
func ParseBound(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(text)
	if err != nil {
		addr, addrErr := netip.ParseAddr(text)
		if addrErr != nil || addr.Zone() != "" {
			return netip.Prefix{}, err
		}
		p = netip.PrefixFrom(addr, addr.BitLen())
	}
	if p.Addr().Is4In6() {
		return netip.Prefix{}, errors.New("an IPv4 address in IPv6 form")
	}
	return p, nil
}

// BoundsInside reports whether every listed address or CIDR range lies within one of the allowed
// ranges. An empty allow-list allows everything.
func BoundsInside(list, allowed []string) bool {
	if len(allowed) == 0 {
		return true
	}
	for _, text := range list {
		p, err := ParseBound(text)
		if err != nil || !withinOne(p, allowed) {
			return false
		}
	}
	return true
}

func withinOne(p netip.Prefix, allowed []string) bool {
	for _, text := range allowed {
		if a, err := ParseBound(text); err == nil && a.Bits() <= p.Bits() && a.Contains(p.Addr()) {
			return true
		}
	}
	return false
}
