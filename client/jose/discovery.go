package jose

import "strings"

// DiscoveryURLs returns the URL of an issuer, without a final slash, and the URL of its discovery document, given
// either of them (OpenID Connect Discovery 1.0, section 4). The document's URL may have a query, which isn't part
// of the issuer. Microsoft Entra uses one to select an application's own signing keys.
func DiscoveryURLs(url string) (issuer, document string) {
	const wellKnown = "/.well-known/openid-configuration"

	if issuer, _, hasQuery := strings.Cut(url, wellKnown+"?"); hasQuery {
		return strings.TrimSuffix(issuer, "/"), url
	}

	issuer = strings.TrimSuffix(strings.TrimSuffix(url, wellKnown), "/")
	return issuer, issuer + wellKnown
}
