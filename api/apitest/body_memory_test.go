package apitest_test

import (
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

// Concurrent 20 MiB encrypt requests all succeed, some after a retry, and the node's memory stays
// in proportion to its body budgets.
func TestLargeRequestsTakeTheMemoryThatTheyBooked(t *testing.T) {
	if os.Getenv("SIGNET_TEST_RACE") == "1" {
		t.Skip("the race detector takes most of the memory")
	}
	item := `{"plaintext":"` + strings.Repeat("QUFB", 5000) + `"}`
	for name, body := range map[string]string{
		"one":   `{"plaintext":"` + strings.Repeat("QUFB", 5<<20) + `"}`,
		"batch": `{"batch_input":[` + strings.Repeat(item+",", 999) + item + `]}`,
	} {
		t.Run(name, func(t *testing.T) {
			n := apitest.New(t, apitest.Durability("os"))
			n.Must("transit/keys/box", object{"type": "aes256-gcm96"})
			before := peakMemory(t, n)
			client := &http.Client{Transport: n.Transport()} // unlike n.Send, it does not record responses
			encrypt := func() (int, error) {
				req, err := http.NewRequest("POST", n.URL()+"/v1/transit/encrypt/box", strings.NewReader(body))
				if err != nil {
					return 0, err
				}
				req.Header.Set("X-Vault-Token", n.Root())
				resp, err := client.Do(req)
				if err != nil {
					return 0, err
				}
				defer resp.Body.Close()
				_, err = io.Copy(io.Discard, resp.Body)
				return resp.StatusCode, err
			}
			var all sync.WaitGroup
			for range 12 {
				all.Go(func() {
					for end := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
						status, err := encrypt()
						if err == nil && status == 200 {
							return
						}
						if err != nil || status != 503 || time.Now().After(end) {
							t.Errorf("status %d, %v", status, err)
							return
						}
					}
				})
			}
			all.Wait()
			peak := peakMemory(t, n)
			t.Logf("%d MiB before, %d MiB at most", before, peak)
			if peak > 800 {
				t.Errorf("the node took %d MiB", peak)
			}
		})
	}
}
