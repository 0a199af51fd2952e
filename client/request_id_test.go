package client

import (
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
)

func TestOnRequestID(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		response http.HandlerFunc
		want     []string
	}{
		"in the header":             {reply(204, "", wire.HeaderRequestID, "req-2"), []string{"req-2"}},
		"in an older server's body": {data(`{}`), []string{"req-1"}},
		"nowhere":                   {reply(204, ""), nil},
		"of a failed call":          {refuse(403, wire.PermissionDenied), nil},
	} {
		t.Run(name, func(t *testing.T) {
			login, _ := connect(t, Config{}, serve(t, reply(200, authBody, wire.HeaderRequestID, "login")))
			c, _ := connect(t, Config{Token: login.AppRole().TokenSource("id", Secret{})}, serve(t, test.response))

			var got []string
			_ = c.Sys().DeletePolicy(OnRequestID(t.Context(), func(id string) { got = append(got, id) }), "web")

			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("reported IDs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestCallsOfABatchGetItsRequestID(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		ids := make(chan string, 4)
		calls, batch := g.batch(OnRequestID(t.Context(), func(id string) { ids <- id }), g.signer())
		batch.succeed()
		wantOwnResults(calls...)

		for range calls {
			if id := <-ids; id != "req-1" {
				t.Errorf("got the ID %q, want req-1", id)
			}
		}
	})
}
