package client_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

func ExampleTransit_EncryptAll() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}

	ciphertexts, err := cl.Transit("").EncryptAll(context.Background(), "orders", []client.Value{
		{Data: "jane@example.com", AssociatedData: "user:1"},
		{Data: "omar@example.com", AssociatedData: "user:2"},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(len(ciphertexts), "ciphertexts")
	// Output: 2 ciphertexts
}

// newAESKey returns a new client, and the name of a new key on the shared node.
func newAESKey(t *testing.T, derived bool) (client.Transit, string) {
	t.Helper()
	cl, err := client.New(client.FromEnvironment())
	check(t, err)
	t.Cleanup(cl.Close)

	name := rand.Text()
	req := wire.KeyCreateRequest{Type: wire.KeyAES256GCM, Derived: wire.BoolOf(derived)}
	_, err = cl.Transit("").CreateKey(t.Context(), name, req)
	check(t, err)
	return cl.Transit(""), name
}

func valuesOf(data []string) []client.Value {
	values := make([]client.Value, len(data))
	for i := range data {
		values[i] = client.Value{Data: data[i], Context: fmt.Sprint(i % 7), AssociatedData: fmt.Sprint(i)}
	}
	return values
}

func wantFailed(t *testing.T, results []string, err error, indexes ...int) {
	t.Helper()
	failure, ok := errors.AsType[*client.ValuesError](err)
	if !ok {
		t.Fatalf("got %v, want a ValuesError", err)
	}
	if diff := cmp.Diff(indexes, slices.Sorted(maps.Keys(failure.Failed))); diff != "" {
		t.Errorf("failed values (-want +got):\n%s", diff)
	}
	if results != nil {
		t.Errorf("got %d results beside an error", len(results))
	}
}

func TestValuesSurviveRotation(t *testing.T) {
	keys, key := newAESKey(t, true)
	ctx := t.Context()
	plaintexts := []string{"", "\x00\xff"}
	for i := range wire.MaxBatch {
		plaintexts = append(plaintexts, fmt.Sprint("row ", i))
	}

	requests := 0
	old, err := keys.EncryptAll(client.OnRequestID(ctx, func(string) { requests++ }), key, valuesOf(plaintexts))
	check(t, err)
	if requests != 5 {
		t.Errorf("got %d request IDs, want 5", requests)
	}

	_, err = keys.RotateKey(ctx, key)
	check(t, err)
	rewrapped, err := keys.RewrapAll(ctx, key, valuesOf(old))
	check(t, err)
	_, err = keys.ConfigureKey(ctx, key, wire.KeyConfigRequest{MinDecryptionVersion: wire.IntOf(2)})
	check(t, err)

	got, err := keys.DecryptAll(ctx, key, valuesOf(rewrapped))
	check(t, err)
	if diff := cmp.Diff(plaintexts, got); diff != "" {
		t.Errorf("plaintexts (-want +got):\n%s", diff)
	}

	mixed := valuesOf(rewrapped)
	mixed[0].Data = old[0]
	mixed[1].Data = ""
	mixed[300].Data += "\xff"
	mixed[600].Context = ""
	mixed[1001].AssociatedData = "another row"

	got, err = keys.DecryptAll(ctx, key, mixed)
	wantFailed(t, got, err, 0, 1, 300, 600, 1001)
	got, err = keys.RewrapAll(ctx, key, mixed)
	wantFailed(t, got, err, 0, 1, 300, 600, 1001)

	if _, err := keys.DecryptAll(ctx, "missing", mixed); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("with a missing key: got %v, want ErrNotFound", err)
	}
}

func TestHMACAllKeepsItsVersion(t *testing.T) {
	keys, key := newAESKey(t, false)
	want, err := keys.HMAC(t.Context(), key, wire.HMACRequest{Input: wire.BytesOf([]byte("a"))})
	check(t, err)
	_, err = keys.RotateKey(t.Context(), key)
	check(t, err)

	got, err := keys.HMACAll(t.Context(), key, 1, []string{"", "a"})
	check(t, err)
	if got[1] != want {
		t.Errorf("after a rotation: got %s, want %s", got[1], want)
	}

	got, err = keys.HMACAll(t.Context(), key, 3, []string{"a"})
	wantFailed(t, got, err, 0)
}

// This test and the next one fail if the server rewords a warning that the SDK recognizes by its text.
func TestValuesFailIfTheirContextIsIgnored(t *testing.T) {
	keys, key := newAESKey(t, false)
	got, err := keys.EncryptAll(t.Context(), key, []client.Value{{Data: "a"}, {Data: "b", Context: "acme"}})
	wantFailed(t, got, err, 1)

	ciphertexts, err := keys.EncryptAll(t.Context(), key, []client.Value{{Data: "a"}})
	check(t, err)
	values := []client.Value{{Data: ciphertexts[0], Context: "acme"}}

	got, err = keys.DecryptAll(t.Context(), key, values)
	wantFailed(t, got, err, 0)
	got, err = keys.RewrapAll(t.Context(), key, values)
	wantFailed(t, got, err, 0)
}

func TestIgnoredFieldsAreLoggedOnce(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged) // slog's default logger writes here

	keys, key := newAESKey(t, false)
	config := client.FromEnvironment()
	config.Warn = func(string) {}
	withWarn, err := client.New(config)
	check(t, err)
	defer withWarn.Close()

	text := wire.BytesOf([]byte("a"))
	req := wire.EncryptRequest{AssociatedData: text, BatchInput: []wire.EncryptItem{{Plaintext: text, Context: text}}}
	for _, transit := range []client.Transit{keys, keys, withWarn.Transit("")} {
		_, err := transit.EncryptBatch(t.Context(), key, req)
		check(t, err)
	}

	for _, field := range []string{"field=context", "field=associated_data"} {
		if got := strings.Count(logged.String(), field); got != 1 {
			t.Errorf("%s was logged %d times, want once:\n%s", field, got, &logged)
		}
	}
}
