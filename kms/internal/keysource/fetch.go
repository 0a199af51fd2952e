package keysource

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/audit/safeurl"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/outbound"
)

// Provider is an issuer's discovery document (OpenID Connect Discovery 1.0, section 3).
type Provider struct {
	Issuer                string   `json:"issuer"`
	JWKSURI               string   `json:"jwks_uri"`
	AuthorizationEndpoint string   `json:"authorization_endpoint"`
	TokenEndpoint         string   `json:"token_endpoint"`
	UserinfoEndpoint      string   `json:"userinfo_endpoint"`
	TokenAuthMethods      []string `json:"token_endpoint_auth_methods_supported"`
}

// remote is a server that publishes keys.
type remote struct {
	client    *outbound.Client
	server    Server
	discovery bool   // the server's URL is an issuer's, and not a JWK Set's
	issuer    string // another name that the discovery document may give, or ""
}

// fetch returns the keys, of which none may be usable, and the discovery document if there is one.
func (r *remote) fetch(ctx context.Context) (keys []key, provider *Provider, err error) {
	url := r.server.URL
	if r.discovery {
		if provider, err = r.discover(ctx); err != nil {
			return nil, nil, fmt.Errorf("discovery: %w%s", err, queryAdvice(url))
		}
		url = provider.JWKSURI
	}
	body, err := r.get(ctx, url)
	if err == nil {
		keys, err = parseSet(body)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("JWKS: %w", err)
	}
	return keys, provider, nil
}

func (r *remote) discover(ctx context.Context) (*Provider, error) {
	base, document := jose.DiscoveryURLs(r.server.URL)
	body, err := r.get(ctx, document)
	if err != nil {
		return nil, err
	}
	p := &Provider{}
	switch {
	case json.Unmarshal(body, p) != nil || p.Issuer == "" || p.JWKSURI == "":
		return nil, fmt.Errorf("%s is not a JSON object with issuer and jwks_uri", quotable(document))
	case strings.TrimSuffix(p.Issuer, "/") != base && p.Issuer != r.issuer: // section 4.3
		return nil, fmt.Errorf("the document names the issuer %.200q, which matches neither the discovery URL nor bound_issuer", p.Issuer)
	}
	return p, nil
}

// queryAdvice returns the end of the error for a discovery URL whose query is in the wrong place, or "".
func queryAdvice(url string) string {
	if issuer, _ := jose.DiscoveryURLs(url); !strings.Contains(issuer, "?") {
		return ""
	}
	return "; to send a query, give the document's full URL, as in ISSUER/.well-known/openid-configuration?appid=ID"
}

// quotable returns a URL for an error, which ends up in warnings, alarms, and the responses to readers. Some providers
// expect an API key in the query.
func quotable(url string) string {
	address, _, hasQuery := strings.Cut(safeurl.Redact(url), "?")
	if hasQuery {
		return address + "?" + redact.Text
	}
	return address
}

func (r *remote) get(ctx context.Context, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, fmt.Errorf("%.200q is not a URL", quotable(url))
	}
	req.Header.Set("Accept", "application/json, application/jwk-set+json")
	resp, err := r.client.Do(req, outbound.Caller{})
	if err != nil {
		return nil, err
	}
	if resp.Status != http.StatusOK {
		return nil, fmt.Errorf("%.200s responded with status %d", quotable(url), resp.Status)
	}
	return resp.Body, nil
}
