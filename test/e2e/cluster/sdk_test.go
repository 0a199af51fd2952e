//go:build slow

package cluster_test

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// An SDK client with three addresses sees no errors when the leader is killed and restarts sealed.
// Every acknowledged write takes effect exactly once.
func TestTheSDKThroughKillsOfTheLeader(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	load := fixture.NewSDKLoad(t, c, 8)
	for range 3 {
		load.AwaitProgress()
		leader := c.Leader()
		leader.Kill()
		load.AwaitProgress()
		leader.Start()
		c.Unseal(leader)
		c.Settle()
	}
	load.AwaitProgress()
	load.Finish()
}

// An SDK client sees no errors while each node, including the leader, is restarted gracefully in
// turn.
func TestTheSDKThroughARollingRestart(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	load := fixture.NewSDKLoad(t, c, 8)
	for _, n := range c.Nodes {
		load.AwaitProgress()
		told := signUntilDrained(n, load.Workers[0].Name)
		n.Stop()
		if err := <-told; err != nil {
			t.Errorf("a plain client that was not told to leave %s: %v", n.ID(), err)
		}
		load.AwaitProgress()
		n.Start()
		c.Unseal(n)
		c.Settle()
	}
	load.AwaitProgress()
	load.Finish()
}

// signUntilDrained signs on one node, without retries, until a response carries "Connection:
// close". The returned channel then receives nil, or the error if a request failed first.
func signUntilDrained(n *apitest.Node, key string) <-chan error {
	url, root, told, begun := n.URL(), n.Root(), make(chan error, 1), make(chan struct{})
	go func() {
		plain := &http.Client{Transport: &http.Transport{}, Timeout: time.Minute}
		defer plain.CloseIdleConnections()
		for i := 0; ; i++ {
			req, err := http.NewRequest("POST", url+"/v1/transit/sign/"+key, strings.NewReader(`{"input":"aGk="}`))
			if err == nil {
				req.Header.Set(wire.HeaderToken, root)
				var resp *http.Response
				if resp, err = plain.Do(req); err == nil {
					_, err = io.Copy(io.Discard, resp.Body)
					_ = resp.Body.Close()
					if err == nil && resp.StatusCode != 200 {
						err = errors.New(resp.Status)
					}
				}
				if i == 0 {
					close(begun)
				}
				if err == nil && !resp.Close {
					continue
				}
			}
			told <- err
			return
		}
	}()
	<-begun
	return told
}
