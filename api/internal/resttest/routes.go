package resttest

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/rest"
)

// Routes returns the routes whose paths begin with one of the prefixes. Their handlers can't be called.
func Routes(prefixes ...string) (routes []*rest.Route) {
	for _, area := range api.Description() {
		for _, r := range area.Routes {
			matches := func(prefix string) bool { return strings.HasPrefix(r.FullPath(), prefix) }
			if slices.ContainsFunc(prefixes, matches) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// APIRoutes returns the routes below /v1/ and the endpoints of an issuer, apart from the public documents.
func APIRoutes() []*rest.Route {
	return slices.DeleteFunc(Routes("/v1/", "/issuers/"), isDocument)
}

func isDocument(r *rest.Route) bool {
	return r.Operation == "jwt/jwks" || r.Operation == "jwt/discovery" || r.Operation == "transit/jwks"
}

// DocumentRoutes returns the routes of the public JWKS and discovery documents.
func DocumentRoutes() []*rest.Route {
	return slices.DeleteFunc(Routes("/"), func(r *rest.Route) bool { return !isDocument(r) })
}

// CeremonyRoutes returns the routes that rekey or generate a root token.
func CeremonyRoutes() []*rest.Route {
	return Routes("/v1/sys/generate-root", "/v1/sys/rekey", "/v1/sys/rotate/root/", "/v1/sys/rotate/recovery/")
}

// SamplePath returns a path for pattern, with sample values for its variables.
func SamplePath(pattern string) string {
	if !strings.HasPrefix(pattern, "/") {
		pattern = "/v1/" + pattern
	}
	return strings.NewReplacer(
		"{approval}", "none",
		"{client}", "shop",
		"{tree}", "none",
		"{level}", "0",
		"{index}", "000",
		"{mount}", "transit",
		"{name}", "k",
		"{hash}", "sha2-256",
		"{policy}", "p",
		"{prefix}", "auth/gone",
		"{role}", "r",
		"{kind}", "signing-key",
		"{version}", "1",
		"{bytes}", "16",
		"{source}", "platform",
		"{issuer}", "acme",
		"{profile}", "access",
	).Replace(pattern)
}
