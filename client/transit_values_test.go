package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/test/harness/secrettest"
)

func TestValueIsRedacted(t *testing.T) {
	secrettest.CheckHidden(t, Value{Data: canary}, canary)
}

func TestValuesAreSplitByCountAndSize(t *testing.T) {
	values := make([]Value, valuesPerBatch+5)
	values[valuesPerBatch+1].Data = strings.Repeat("x", 2*bytesPerBatch)
	values[valuesPerBatch+2].Context = strings.Repeat("x", bytesPerBatch/2)
	values[valuesPerBatch+3].AssociatedData = strings.Repeat("x", bytesPerBatch/2)
	job := ciphertextsJob(values, nil)

	var sizes []int
	for start := 0; start < len(values); {
		end := job.nextBatch(start).end
		sizes = append(sizes, end-start)
		start = end
	}
	if diff := cmp.Diff([]int{valuesPerBatch, 1, 1, 1, 2}, sizes); diff != "" {
		t.Errorf("batch sizes (-want +got):\n%s", diff)
	}
}

func TestDecryptAllRejectsBadResponses(t *testing.T) {
	const secret = "c2VjcmV0"
	const good = `{"plaintext":"` + secret + `"}`
	body := func(results string) string { return `{"data":{"batch_results":[` + results + `]}}` }

	for name, handler := range map[string]http.HandlerFunc{
		"too few results":    reply(200, body(good)),
		"too many results":   reply(200, body(good+","+good+","+good)),
		"no data":            reply(200, `{"data":null}`),
		"no plaintext":       reply(200, body(good+`,{}`)),
		"null result":        reply(200, body(good+`,null`)),
		"invalid base64":     reply(200, body(good+`,{"plaintext":"!"}`)),
		"unexplained status": reply(400, body(good+`,{"plaintext":""}`)),
		"truncated failure":  reply(400, `{"data":{"batch_results":[`+good),
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := connect(t, Config{}, serve(t, handler))
			got, err := c.Transit("").DecryptAll(t.Context(), "k", make([]Value, 2))
			if !errors.Is(err, ErrBadAnswer) {
				t.Fatalf("got %v, want ErrBadAnswer", err)
			}
			if got != nil {
				t.Errorf("got the results %q beside an error", got)
			}
			if strings.Contains(err.Error(), secret) {
				t.Errorf("the error contains a plaintext: %v", err)
			}
		})
	}
}

func TestValuesFailWithOtherServers(t *testing.T) {
	for want, handler := range map[string]http.HandlerFunc{
		"has no code": data(`{"batch_results":[{"error":"Vault's error has no code"}]}`),
		"too large":   reply(413, "<html>a proxy's page</html>"),
		"associated_data": reply(200, `{"data":{"batch_results":[{"ciphertext":"vault:v1:AA=="}]},`+
			`"warnings":["Endpoint ignored these unrecognized parameters: [associated_data]"]}`),
	} {
		c, _ := connect(t, Config{}, serve(t, handler))
		_, err := c.Transit("").RewrapAll(t.Context(), "k", []Value{{Data: "x", AssociatedData: "row"}})

		failure, ok := errors.AsType[*ValuesError](err)
		if !ok {
			t.Fatalf("%s: got %v, want a ValuesError", want, err)
		}
		if got := failure.Failed[0].Error; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}

func TestHMACAllRejectsAnotherVersion(t *testing.T) {
	c, _ := connect(t, Config{}, serve(t, data(`{"batch_results":[{"hmac":"vault:v12:AA=="}]}`)))
	if _, err := c.Transit("").HMACAll(t.Context(), "k", 1, []string{"a"}); !errors.Is(err, ErrBadAnswer) {
		t.Errorf("got %v, want ErrBadAnswer", err)
	}
}

func TestValuesThatAreNeverSent(t *testing.T) {
	s := serve(t, hangUp)
	c, _ := connect(t, Config{}, s)
	keys := c.Transit("")

	if _, err := keys.EncryptAll(t.Context(), "k", nil); err != nil {
		t.Errorf("no values: %v", err)
	}

	_, unpinned := keys.HMACAll(t.Context(), "k", 0, []string{"a"})
	_, oversized := keys.EncryptAll(t.Context(), "k", []Value{{Data: strings.Repeat("x", 24<<20)}})
	_, wrapped := Wrap(t.Context(), time.Minute, func(ctx context.Context) error {
		_, err := keys.DecryptAll(ctx, "k", make([]Value, 1))
		return err
	})
	for want, err := range map[string]error{"key version": unpinned, "too large": oversized, "Wrap": wrapped} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}

	if got := len(s.requests()); got != 0 {
		t.Errorf("sent %d requests, want none", got)
	}
}

// stalledTransport counts requests, and never responds.
type stalledTransport struct{ requests atomic.Int32 }

func (s *stalledTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	s.requests.Add(1)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// synctest also fails this test if the call leaves a goroutine behind.
func TestValuesBoundTheirRequestsAndStopWhenCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stalled := &stalledTransport{}
		c, _ := connect(t, Config{WrapTransport: func(http.RoundTripper) http.RoundTripper { return stalled }})
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			synctest.Wait()
			cancel()
		}()

		_, err := c.Transit("").EncryptAll(ctx, "k", make([]Value, 10*valuesPerBatch))
		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want context.Canceled", err)
		}
		if got := stalled.requests.Load(); got != concurrentBatches {
			t.Errorf("sent %d requests, want %d", got, concurrentBatches)
		}
	})
}
