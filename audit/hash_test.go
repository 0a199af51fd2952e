package audit

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/redact"
)

func TestHash(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	if got := l.Hash(Domain{}, []byte("x")); got != "" {
		t.Errorf("a hash without a key: %s", got)
	}
	key := []byte("Jefe")
	l.SetHashKey(key)
	want := hashByHand("Jefe", "\x00\x00\x00", "what do ya want for nothing?") // computed independently, to catch a format change
	key[0] = 'X'                                                               // this must have no effect, because the log copied the key
	for range 3 {
		if got := l.Hash(Domain{}, []byte("what do ya want for nothing?")); got != want {
			t.Errorf("got %s", got)
		}
	}
	l.SetHashKey([]byte("other"))
	if got := l.Hash(Domain{}, []byte("what do ya want for nothing?")); got == want {
		t.Error("the old key is still in use")
	}
	l.SetHashKey(nil)
	if got := l.Hash(Domain{}, []byte("x")); got != "" {
		t.Errorf("a hash after seal: %s", got)
	}
}

// hashByHand is a reference implementation of Hash. domain must already be encoded.
func hashByHand(key, domain, value string) string {
	mac := func(key []byte, text string) []byte {
		m := hmac.New(sha256.New, key)
		m.Write([]byte(text))
		return m.Sum(nil)
	}
	return fmt.Sprintf("hmac-sha256:%x", mac(mac([]byte("signet audit hashes by domain"), key), domain+value))
}

func TestHashDomainSeparation(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	l.SetHashKey([]byte("key"))
	if got := l.Hash(Domain{"kind", "key", "n"}, []byte("x")); got != hashByHand("key", "\x04kind\x03key\x01n", "x") {
		t.Errorf("got %s", got)
	}
	seen := map[string]bool{}
	for _, d := range []Domain{{}, {Kind: "ab"}, {Kind: "a", Key: "b"}, {Key: "ab"}, {Kind: "a", Name: "b"}, {Name: "ab"}, {Kind: "\x00", Key: "ab"}} {
		for _, value := range []string{"", "x", "abx", "\x00x"} {
			seen[l.Hash(d, []byte(value))] = true
		}
	}
	if len(seen) != 28 {
		t.Errorf("%d hashes of 28 values", len(seen))
	}
}

// Concurrent calls of Hash return correct results, even while the key is being replaced.
func TestHashConcurrent(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	keys := [][]byte{[]byte("key a"), []byte("key b")}
	var wg sync.WaitGroup
	for w := range 8 {
		wg.Go(func() {
			in := fmt.Append(nil, "input ", w)
			var want [2]string
			for k, key := range keys {
				want[k] = hashByHand(string(key), "\x00\x00\x00", string(in))
			}
			for i := range 500 {
				l.SetHashKey(keys[i%2])
				if got := l.Hash(Domain{}, in); got != want[0] && got != want[1] {
					t.Errorf("got %s", got)
				}
			}
		})
	}
	wg.Wait()
}

// The key never appears when a value that holds it is formatted, logged or marshaled.
func TestHashKeyIsRedacted(t *testing.T) {
	secret := []byte("0123456789abcdef0123456789ABCDEF")
	l := mustOpen(t, Options{})
	must(t, l.Close()) // fmt reads the fields without locks, so the log's goroutines must have stopped
	l.SetHashKey(secret)
	l.Hash(Domain{}, []byte("x"))
	k := l.key.Load()
	var out strings.Builder
	logger := slog.New(slog.NewJSONHandler(&out, nil))
	for name, v := range map[string]any{"hashKey": k, "holder": struct{ K any }{k}, "Log": l} {
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
			fmt.Fprintf(&out, verb, v)
		}
		logger.Info("x", "v", v)
		b, err := json.Marshal(v)
		if name != "Log" && err == nil {
			t.Errorf("%s marshals to %s", name, b)
		}
		out.Write(b)
	}
	if _, err := k.MarshalText(); err == nil {
		t.Error("marshals to text")
	}
	for _, form := range []string{
		string(secret), hex.EncodeToString(secret), strings.ToUpper(hex.EncodeToString(secret)),
		base64.StdEncoding.EncodeToString(secret), strings.Trim(fmt.Sprint(secret), "[]"),
	} {
		if strings.Contains(out.String(), form) {
			t.Errorf("the key shows as %s", form)
		}
	}
	if !strings.Contains(out.String(), redact.Text) {
		t.Error("nothing was printed")
	}
}
