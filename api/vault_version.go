package api

import (
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// vaultVersion is the release of Vault whose API scripts/recipes compares with Signet's.
const vaultVersion = "2.0.1"

// fromSDK reports whether Signet's own SDK, of any release, sent r. The signet command uses it too.
func fromSDK(r *http.Request) bool { return r.UserAgent() == "signet-client" }

// fromVaultGoClient reports whether Vault's Go client, which Vault's CLI uses, sent r. It keeps Go's default
// User-Agent. hvac also sends X-Vault-Request, but with the User-Agent of Python's requests.
func fromVaultGoClient(r *http.Request) bool {
	return r.Header.Get(wire.HeaderRequest) != "" && strings.HasPrefix(r.UserAgent(), "Go-http-client/")
}

// versionFor returns the version that the seal status reports to the client of r.
//
// Vault's clients choose their requests by this number. Terraform would take Signet's own for a very
// old Vault, drop fields, and replace an auth mount instead of moving it. They therefore get Vault's
// number, with Signet's as build metadata, which no comparison reads (Semantic Versioning, item 10).
// They send no User-Agent of their own, so the header X-Vault-Request identifies them. The SDK and
// the console send that header too.
func versionFor(r *http.Request, own string) string {
	agent := r.UserAgent()
	if r.Header.Get(wire.HeaderRequest) == "" || strings.HasPrefix(agent, "signet") || strings.HasPrefix(agent, "Mozilla/") {
		return own
	}
	return vaultVersion + "+signet." + strings.ReplaceAll(own, "+", ".")
}
