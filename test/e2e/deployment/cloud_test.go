//go:build slow

package deployment_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// moto is an emulator of AWS behind a proxy. The proxy adds the faults that moto lacks: it applies
// no key policy or key state to Decrypt.
type moto struct {
	http.Handler // the proxy
	url          string
	fault        atomic.Value // "", "slow", or the name of an error of AWS KMS
	keyID        atomic.Value // of the last Decrypt request
}

// awsEnv points the AWS SDK at an endpoint, and away from all real credentials.
func awsEnv(endpoint string) map[string]string {
	return map[string]string{
		"AWS_ENDPOINT_URL": endpoint, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": "/nonexistent", "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent",
	}
}

// setAWSEnv replaces the AWS settings that the test's nodes inherit.
func setAWSEnv(t *testing.T, endpoint string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range awsEnv(endpoint) {
		t.Setenv(name, value)
	}
}

func startMoto(t *testing.T) *moto {
	address := daemon.AddressForTest(t)
	host, port, _ := net.SplitHostPort(address)
	m := &moto{url: "http://" + address}
	m.fault.Store("")
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	m.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if request := (struct{ KeyID string }{}); r.Header.Get("X-Amz-Target") == "TrentService.Decrypt" && json.Unmarshal(body, &request) == nil {
			m.keyID.Store(request.KeyID)
		}
		switch fault := m.fault.Load(); fault {
		case "":
			forward.ServeHTTP(w, r)
		case "slow":
			<-r.Context().Done()
		default:
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"__type": %q}`, fault)
		}
	})

	cmd, log := exec.Command("moto_server", "--host", host, "--port", port), &daemon.Log{}
	cmd.Stdout, cmd.Stderr = log, log
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		log.PrintIfFailed(t, "moto")
	})
	poll.Eventually(t, "moto listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return m
}

// call sends a request to the KMS of eu-west-1, and returns the ARN of the key in the response.
func (m *moto) call(t *testing.T, action, body string) (arn string) {
	t.Helper()
	request, err := http.NewRequest("POST", m.url, strings.NewReader(body))
	must(t, err)
	request.Header.Set("Content-Type", "application/x-amz-json-1.1")
	request.Header.Set("X-Amz-Target", "TrentService."+action)
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/kms/aws4_request, SignedHeaders=host, Signature=0")
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	var out struct{ KeyMetadata struct{ Arn string } }
	if err := json.NewDecoder(response.Body).Decode(&out); response.StatusCode != http.StatusOK || err != nil && err != io.EOF {
		t.Fatalf("%s: %s, %v", action, response.Status, err)
	}
	return out.KeyMetadata.Arn
}

// Not parallel: the program gets its settings from the environment.
func TestAWSKMS(t *testing.T) {
	need(t, "moto_server")
	program, m := build(t, "signet-seal-cloud", "0"), startMoto(t)
	proxy := httptest.NewServer(m)
	t.Cleanup(proxy.Close)
	setAWSEnv(t, proxy.URL)
	arn := m.call(t, "CreateKey", "{}")
	m.call(t, "CreateAlias", fmt.Sprintf(`{"AliasName": "alias/signet", "TargetKeyId": %q}`, arn))

	cluster := unsealingCluster(t, sealBlock("1m", program, arn))
	n := cluster.Followers()[0]
	if got := m.keyID.Load(); got != arn {
		t.Errorf("Decrypt names the key %q, want %s", got, arn)
	}
	const alias = "awskms://alias/signet?region=eu-west-1"
	n.SealBy(sealBlock("1m", program, alias))
	n.Restart()
	cluster.Unseal(n)

	for _, c := range []struct{ fault, key, timeout, status, logged string }{
		{"NotFoundException", alias, "1m", "the key does not exist", "key alias/signet: the key does not exist"},
		{"KMSInvalidStateException", alias, "1m", "the key does not exist", "is being deleted"},
		{"AccessDeniedException", alias, "1m", "access to the key is denied", "key alias/signet: access is denied"},
		{"slow", alias, "1s", "did not finish within 1s", "auto-unseal failed"},
		{"", alias + "&context_cluster=other", "1m", "it is the right key", "the KMS rejects the input"},
		{"", alias + "&endpoint=http://" + daemon.AddressForTest(t), "1m", "is not available", "the KMS is unreachable"},
	} {
		m.fault.Store(c.fault)
		n.SealBy(sealBlock(c.timeout, program, c.key))
		wantFailure(t, n, c.status, c.logged)
	}

	cmd := exec.Command(program, "wrap", "awskms://alias/missing?region=eu-west-1")
	cmd.Stdin = strings.NewReader("test")
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 66 || !bytes.Contains(out, []byte("key alias/missing: the key does not exist")) {
		t.Errorf("a key that moto lacks: %s, %s", cmd.ProcessState, out)
	}
}
