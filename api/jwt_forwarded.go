package api

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

var (
	errForwarded      = errs.New(http.StatusBadRequest, wire.BadRequest, "with proof=dpop, the gateway must set the headers X-Forwarded-Method, X-Forwarded-Proto, X-Forwarded-Host and X-Forwarded-Uri, each to one value of its own")
	errForwardedProto = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Forwarded-Proto must be http or https")
)

// hostAndPort matches an authority that cannot reach into the path of a URL.
var hostAndPort = regexp.MustCompile(`^([\w.-]+|\[[0-9A-Fa-f:.]+\])(:\d+)?$`)

// describeForwarded gives a proof the method and URL of the end user's request, from a gateway's headers.
// It checks them even if p is nil, so that a wrong configuration shows before the first proof comes.
//
// Host and path may be the end user's own words. If they make no plain URL, the proof gets none, and fails.
func describeForwarded(h http.Header, p *jwt.Proof) error {
	var values [4]string
	for n, name := range [...]string{"X-Forwarded-Method", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Uri"} {
		if len(h[name]) != 1 || h[name][0] == "" {
			return errForwarded
		}
		values[n] = h[name][0]
	}
	method, proto, host, uri := values[0], values[1], values[2], values[3]
	switch proto {
	case "http", "https":
	case "ws", "wss": // Traefik's name for a request that asks for an upgrade
		proto = "http" + proto[len("ws"):]
	default:
		return errForwardedProto
	}
	path, _, _ := strings.Cut(uri, "?")
	// A proof ignores what follows a #, and an application may not.
	if p != nil && hostAndPort.MatchString(host) && strings.HasPrefix(path, "/") && !strings.Contains(path, "#") {
		p.URL = proto + "://" + host + path
	}
	if p != nil {
		p.Method = method
	}
	return nil
}
