package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// WrappingKeyPath is the path, below /v1/, of the key for imports into transit/ and into issuers.
const WrappingKeyPath = "transit/wrapping_key"

// wrappingKeyReads limits AwaitWrappingKey to about five minutes of the server's timeouts.
const wrappingKeyReads = 7

// AwaitWrappingKey returns the PEM key in the response of get, which reads [WrappingKeyPath]. Unless its node
// is a copy of a [Template], a test calls it before an import, so that no client with a timeout makes the first read.
//
// The first read generates an RSA-4096 key, which takes a random time. On a busy machine that can
// outlast the server's timeout. The server then stores nothing and answers "overloaded", or
// "outcome_unknown" if the time ran out while it stored the key. A follower may give up on the leader
// first, and answer "no_leader" or "no_lease". Only after these is get called again.
func AwaitWrappingKey(get func() (status int, body []byte, err error)) (string, error) {
	for reads := 1; ; reads++ {
		status, body, err := get()
		if errors.Is(err, io.EOF) && reads < wrappingKeyReads {
			continue // the server closes the connection if even its timeout error is overdue
		}
		if err != nil {
			return "", err
		}
		var out struct {
			Code string `json:"code"`
			Data struct {
				PublicKey string `json:"public_key"`
			} `json:"data"`
		}
		_ = json.Unmarshal(body, &out) // any other body is reported below
		if status == http.StatusOK && out.Data.PublicKey != "" {
			return out.Data.PublicKey, nil
		}

		timedOut := out.Code == "overloaded" || out.Code == "outcome_unknown"
		leaderless := out.Code == "no_leader" || out.Code == "no_lease"
		mayRetry := timedOut || leaderless
		if !mayRetry || reads == wrappingKeyReads {
			return "", fmt.Errorf("GET %s: %w", WrappingKeyPath, NewStatusError(status, body))
		}
		if leaderless {
			time.Sleep(time.Second) // for an election
		}
	}
}

// WrappingKey is [AwaitWrappingKey] for the client's server.
func (c *Client) WrappingKey(ctx context.Context) (string, error) {
	return AwaitWrappingKey(func() (int, []byte, error) { return c.Do(ctx, http.MethodGet, WrappingKeyPath, nil) })
}
