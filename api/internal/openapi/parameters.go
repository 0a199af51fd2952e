package openapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
)

// pathVariables describes each variable of a path. A key that includes the preceding segment takes precedence.
var pathVariables = map[string]string{
	"{mount}":               "The path of a transit engine, such as `transit`.",
	"{name}":                "The key's name.",
	"{hash}":                "The hash algorithm, such as `sha2-256`. It takes precedence over the one in the body.",
	"{bytes}":               "The number of random bytes.",
	"{source}":              "The source of the random bytes, such as `platform`.",
	"{kind}":                "What to export: `public-key` or `certificate-chain`.",
	"{version}":             "The number of the key version.",
	"{issuer}":              "The issuer's name.",
	"{profile}":             "The profile's name.",
	"{client}":              "The name of the OAuth client, which is also its application's name.",
	"{role}":                "The role's name.",
	"{policy}":              "The policy's name.",
	"{prefix}":              "The path at which the tokens were issued, such as `auth/approle/login`.",
	"{approval}":            "The ID of the request for approval.",
	"{tree}":                "The ID of the hash tree over an audit log.",
	"{level}":               "The tile's level in the tree.",
	"{index}":               "The tile's index.",
	"applications/{name}":   "The application's name.",
	"audit/{name}":          "The audit device's name.",
	"auth/{name}":           "The auth method's path, without `auth/`.",
	"crls/{name}":           "The CRL's name.",
	"deleted-mounts/{name}": "The accessor of the disabled engine.",
	"devices/{name}":        "The signing device's name.",
	"join-token/{name}":     "The join token's ID.",
	"mounts/{name}":         "The engine's path.",
	"owners/{name}":         "The owner's ID.",
	"rate-limit/{name}":     "The rate limit's name.",
	"status/{name}":         "The `migration_id` that the move returned.",
}

const (
	headerWrapTTL     = "X-Vault-Wrap-TTL" // as Vault spells it
	headerIfNoneMatch = "If-None-Match"
)

// sharedParameters returns the parameters that many operations refer to, by name.
func sharedParameters() map[string]*parameter {
	all := map[string]*parameter{}
	add := func(in, name, text string, values ...string) {
		all[name] = &parameter{Name: name, In: in, Description: text, Schema: &schema{Type: "string", Enum: values}}
	}
	add("query", "list", "Makes this request a `LIST`, a method that OpenAPI 3.1 doesn't have.", "true")
	all["list"].Required = true
	add("header", wire.HeaderIdempotencyKey, "Makes the write take effect only once, however often you retry it. "+
		"Use 1 to 255 printable ASCII characters, and a new key for each request.")
	add("header", wire.HeaderIndex, "Serves the request from this state index or a later one. "+
		"Send the index from an earlier response to read your own writes at any node.")
	add("header", wire.HeaderConsistency,
		"Serves the request from a state that includes every acknowledged write.", "strict")
	add("header", headerWrapTTL, "Asks for [response wrapping](access/response-wrapping.md), with a wrapping token that "+
		"lives this long, such as `120` or `5m`. A successful response with a body is then a `WrappedResponse` "+
		"instead of the schema that the operation lists.")
	add("header", dpop.Header, "A DPoP proof (RFC 9449), for a token that is bound to the client's key.")
	add("header", headerIfNoneMatch, "The `ETag` of a cached copy. If that copy is current, the status is 304.")
	return all
}

func sharedParameter(name string) *parameter {
	return &parameter{Ref: "#/components/parameters/" + name}
}

// requestHeaders returns the headers that affect an operation, apart from those that carry credentials.
func requestHeaders(op *operation) (names []string) {
	r := op.route
	add := func(applies bool, name ...string) {
		if applies {
			names = append(names, name...)
		}
	}
	isCached := slices.ContainsFunc(r.Handler.Responses, func(r rest.Response) bool { return r.Status == "304" })
	add(r.Auth == rest.ByToken && isWrite(op), wire.HeaderIdempotencyKey)
	names = append(names, authDocOf(r).Headers...)
	add(r.Wrappable(), headerWrapTTL)
	add(isCached && op.method != http.MethodOptions, headerIfNoneMatch)
	return names
}

// responseHeaders returns the headers that responses refer to, by name.
func responseHeaders() map[string]*parameter {
	all := map[string]*parameter{}
	for name, text := range map[string]string{
		wire.HeaderIndex:      "The index of the state that a read saw, or the index of a write.",
		wire.HeaderWarning:    "A warning for which the response's body has no place. The header may be repeated.",
		wire.HeaderEffective:  "`everywhere` if every node enforces the write for requests that start from now on.",
		wire.HeaderBarrierMS:  "How many milliseconds the write waited until every node enforced it.",
		wire.HeaderRetryAfter: "How many seconds to wait before you retry, after a 429 or 503.",
	} {
		all[name] = &parameter{Description: text, Schema: &schema{Type: "string"}}
	}
	return all
}

func successHeaders(ofWrite bool) map[string]*parameter {
	if ofWrite {
		return sharedHeaders(wire.HeaderIndex, wire.HeaderWarning, wire.HeaderEffective, wire.HeaderBarrierMS)
	}
	return sharedHeaders(wire.HeaderIndex, wire.HeaderWarning)
}

func sharedHeaders(names ...string) map[string]*parameter {
	headers := map[string]*parameter{}
	for _, name := range names {
		headers[name] = &parameter{Ref: "#/components/headers/" + name}
	}
	return headers
}

func securitySchemes() map[string]map[string]string {
	return map[string]map[string]string{
		"token":  {"type": "apiKey", "in": "header", "name": wire.HeaderToken, "description": "A Signet token."},
		"bearer": {"type": "http", "scheme": "bearer", "description": "A Signet token, in the `Authorization` header."},
		"basic": {"type": "http", "scheme": "basic", "description": "A role ID and a secret ID. " +
			"Below `/issuers/`, an OAuth client sends its name and a secret ID."},
		"accessToken": {"type": "http", "scheme": "bearer", "description": "An end user's access token. " +
			"Send a token that is bound to a key with the scheme `DPoP` instead of `Bearer`."},
	}
}

// ways turns "a b+c none" into three requirements: the scheme a, the schemes b and c together, or no credentials.
func ways(list string) []requirement {
	all := []requirement{}
	for way := range strings.FieldsSeq(list) {
		r := requirement{}
		for scheme := range strings.SplitSeq(way, "+") {
			r[scheme] = []string{}
		}
		delete(r, "none")
		all = append(all, r)
	}
	return all
}

// securityOf returns the ways in which a route's caller can authenticate, and a sentence about them. It returns nothing
// for a route that needs a token as usual.
func securityOf(r *rest.Route) ([]requirement, string) {
	doc := authDocOf(r)
	if doc.Schemes == "" && r.Auth != rest.Public {
		return nil, doc.Note
	}
	return ways(doc.Schemes), doc.Note
}

func authDocOf(r *rest.Route) *rest.AuthDoc { return cmp.Or(r.AuthDoc, &r.Auth.Doc) }
