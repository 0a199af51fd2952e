package rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/ceremony"
	"github.com/signet-kms/signet/kms/errs"
)

// VaultCeremony returns "generate-root" or "rekey" for Vault's path of that ceremony, and "" for
// OpenBao's paths.
func VaultCeremony(pattern string) string {
	switch {
	case strings.HasPrefix(pattern, "sys/generate-root/"):
		return "generate-root"
	case strings.HasPrefix(pattern, "sys/rekey"):
		return "rekey"
	}
	return ""
}

// Refusals of a ceremony's caller without a valid token. Unlike other such errors, they keep their text.
var (
	errCeremonyNeedsToken = errs.Errorf(errs.InvalidToken, "permission denied: from this address, a rekey or "+
		"root token generation needs a valid token with sudo; if you have no token, run the command on the "+
		"node's own machine, and connect directly to 127.0.0.1 or the node's listen address")
	errCeremonyAlwaysNeedsToken = errs.Errorf(errs.InvalidToken, "permission denied: on this node, a rekey or root "+
		"token generation needs a valid token with sudo; if you have no such token, restart the node with "+
		"unauthenticated_local_ceremonies = true")
)

// authenticateHolder identifies the caller of a ceremony. Where shares alone are enough, an
// insufficient token is ignored, because an operator's shell often still holds a revoked one.
func (rq *Request) authenticateHolder() error {
	err := rq.authenticateToken()
	if errs.IsStale(err) || errors.Is(err, errs.RateLimited) {
		return err
	}
	if !rq.Server.Config.NoLocalCeremonies && rq.Server.AtNode(rq.HTTP) || slices.Contains(rq.Server.Config.OpenCeremonies, VaultCeremony(rq.Route.Path)) {
		if err != nil || !ceremony.TokenSuffices(rq.Call) {
			ceremony.AllowWithoutToken(rq.Call)
		}
		err = nil
	}
	switch {
	case errors.Is(err, errs.InvalidToken) && rq.Server.Config.NoLocalCeremonies:
		return errCeremonyAlwaysNeedsToken
	case errors.Is(err, errs.InvalidToken) && rq.Server.throughProxy(rq.HTTP):
		return fmt.Errorf("%w; this request doesn't count as local, because the listener lists its address as a proxy", errCeremonyNeedsToken)
	case errors.Is(err, errs.InvalidToken):
		return errCeremonyNeedsToken
	case err != nil:
		return err
	}
	// A follower must know of every finished rekey before it judges a share.
	return rq.Server.KMS.Core.Fence(context.WithoutCancel(rq.HTTP.Context()), rq.Call)
}

// relayHeaders show that a proxy or a web page sent a request on somebody else's behalf.
var relayHeaders = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip", "Via", "Origin", "Sec-Fetch-Site"}

// AtNode reports whether a request comes from a loopback address and shows no sign of a relay. A
// listener on one particular IP address cannot be reached over loopback, so that address counts too.
//
// A listed proxy never counts, whichever client it names. One that is not listed and leaves no trace
// cannot be told from an operator; see Config.NoLocalCeremonies.
func (s *Server) AtNode(r *http.Request) bool {
	if s.throughProxy(r) || slices.ContainsFunc(relayHeaders, func(name string) bool { return r.Header[name] != nil }) {
		return false
	}
	if !r.ProtoAtLeast(1, 1) { // nginx relays in HTTP/1.0 unless told otherwise, and an operator's tools do not speak it
		return false
	}
	addr := peerOf(r)
	return (addr.IsLoopback() || addr.IsValid() && addr == s.Config.Listener.Addr().Unmap()) && s.addressedDirectly(r)
}

// addressedDirectly reports whether a request's Host names this listener. HAProxy and TCP proxies pass
// on the Host under which their client reached them.
func (s *Server) addressedDirectly(r *http.Request) bool {
	if loopbackHost(r.Host) {
		return true // at any port, for an operator's ssh tunnel
	}
	host := url.URL{Host: r.Host}
	port := host.Port()
	switch {
	case port != "":
	case r.TLS != nil:
		port = "443"
	default:
		port = "80"
	}
	if port != strconv.Itoa(int(s.Config.Listener.Port())) {
		return false
	}
	if addr, err := netip.ParseAddr(host.Hostname()); err == nil {
		return addr.IsUnspecified() || addr.Unmap().WithZone("") == s.Config.Listener.Addr().Unmap().WithZone("")
	}
	// A client that connects to a name sends it in the handshake. A proxy that connects again does not by default.
	return r.TLS != nil && r.TLS.ServerName != ""
}
