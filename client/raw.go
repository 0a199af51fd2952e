package client

import (
	"context"
	"net/http"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// RawResponse is the result of [Client.Raw].
type RawResponse struct {
	Data            jsontext.Value // nil if the response has none
	Warnings        []string       // these are not passed to Config.Warn
	WarningSubcodes []wire.Subcode // one for each warning; empty for a warning that has none
}

// Raw calls any path below /v1/, with the retries and the failover of the other calls. It is for programs that
// treat many kinds of objects alike. method is GET, LIST, POST or DELETE, and body is encoded as JSON unless it is
// nil. Each segment of path must be a valid name, or the error is [ErrBadName].
func (c *Client) Raw(ctx context.Context, method, path string, body any) (RawResponse, error) {
	path, err := join("", strings.Split(path, "/")...)
	if err != nil {
		return RawResponse{}, err
	}
	cl := call{method: method, path: path, body: body, mutates: method != http.MethodGet && method != "LIST"}
	if method == "LIST" {
		cl.method, cl.query = http.MethodGet, listQuery()
	}
	got, err := c.send(ctx, cl)
	if err != nil || len(got.body) == 0 {
		return RawResponse{}, err
	}
	var env wire.Envelope[jsontext.Value]
	if err := cl.decode(got, &env); err != nil {
		return RawResponse{}, err
	}
	return RawResponse{env.Data, env.Warnings, subcodesOf(env.Warnings, env.WarningSubcodes)}, nil
}
