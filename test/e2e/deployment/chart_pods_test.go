//go:build slow && linux

package deployment_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// testPods takes the chart's Pods through the steps of docs/operate/kubernetes.md.
func testPods(t *testing.T, r release, network *apitest.Network) {
	root, err := daemon.ModuleRoot()
	must(t, err)
	must(t, daemon.TrackSources("./cmd/signet"))
	signet, err := daemon.Build(daemon.BuildOptions{Dir: root}) // never the libcrypto build: a Pod has no libraries here
	must(t, err)
	programs := map[string]string{"signet": signet, "signet-seal-cloud": build(t, "signet-seal-cloud", "0")}

	const motoAddress = "127.0.0.1:4566" // on the loopback of each Pod
	m := startMoto(t)
	var env []map[string]string
	for name, value := range awsEnv("http://" + motoAddress) {
		env = append(env, map[string]string{"name": name, "value": value})
	}
	envJSON, err := json.Marshal(env)
	must(t, err)
	values := []string{"env=" + string(envJSON), fmt.Sprintf("seal.cloudKey=%q", m.call(t, "CreateKey", "{}"))}
	ca := createCertificate(t, r, signet)
	notes := r.apply(values...)

	k := newKubelet(t, r, network, programs, func() error {
		l, err := net.Listen("tcp", motoAddress)
		if err == nil {
			t.Cleanup(func() { _ = l.Close() })
			go func() { _ = http.Serve(l, m) }()
		}
		return err
	})
	k.start(0, 1, 2)
	for _, p := range k.pods {
		poll.Eventually(t, p.name+" has started", p.started.Load)
		if p.try(p.spec.ReadinessProbe) {
			t.Errorf("%s is ready without a cluster", p.name)
		}
	}

	var init struct {
		RootToken string `json:"root_token"`
		JoinToken string `json:"join_token"`
	}
	initCommand := strings.Fields(regexp.MustCompile(`exec signet-0 -- signet (.*) >init.json`).FindStringSubmatch(notes)[1])
	out, err := k.pods[0].exec("", "", initCommand...)
	must(t, err)
	must(t, json.Unmarshal(out, &init))
	r.createSecret("signet-join", map[string]string{"token": init.JoinToken})
	k.syncVolumes()
	awaitVoters := func() {
		t.Helper()
		k.awaitReady(0, 1, 2)
		poll.Eventually(t, "three nodes vote", func() bool {
			out, _ := k.pods[0].exec(init.RootToken, "", "operator", "raft", "list", "-o", "json")
			return strings.Count(string(out), `"voter": true`) == 3
		})
	}
	awaitVoters()

	sdk, err := client.New(client.Config{Addresses: []string{"https://" + k.serve()}, CACertPEM: ca, Token: client.StaticToken(wire.SecretOf(init.RootToken))})
	must(t, err)
	_, err = sdk.Transit("transit").CreateKey(t.Context(), "k", wire.KeyCreateRequest{Type: "ed25519"})
	must(t, err)

	t.Log("a rolling upgrade")
	stop := signUntilStopped(t, sdk)
	before := k.pods[0].annotations
	nextSeal := fmt.Sprintf(`config.seal.exec={"name":"next","wrap":[%[1]q,"wrap",%[2]q],"unwrap":[%[1]q,"unwrap",%[2]q]}`, "/usr/bin/signet-seal-cloud", m.call(t, "CreateKey", "{}"))
	r.apply(append(values, `config.log_format="json"`, nextSeal)...)
	for i := 2; i >= 0; i-- {
		k.pods[i].terminate()
		k.start(i)
		k.awaitReady(i) // without minReadySeconds, which is harder for the cluster
	}
	if p := k.pods[0]; p.annotations["checksum/config"] == before["checksum/config"] || !strings.Contains(p.log.String(), `"@message"`) {
		t.Error("the new configuration did not reach the Pods, or would not have restarted them")
	}
	out, err = k.pods[0].exec(init.RootToken, "", "operator", "migrate-seal")
	if err != nil || !strings.Contains(string(out), "next") || !strings.Contains(string(out), "cloud") {
		t.Errorf("both seals should wrap the root key: %s, %v", out, err)
	}

	t.Log("the first Pod loses its data, but not its audit log")
	k.pods[0].terminate()
	k.pods[0].wipe("data")
	k.start(0)
	poll.Eventually(t, "signet-0 has started", k.pods[0].started.Load)
	if out, err := k.pods[0].exec("", "", initCommand...); err == nil {
		t.Fatalf("a second cluster was initialized; %d bytes were printed", len(out))
	}
	awaitVoters()
	stop()

	t.Log("two machines fail")
	survivor := k.pods[0]
	k.pods[1].kill()
	k.pods[2].kill()
	poll.Eventually(t, "the survivor is out of the Service", func() bool { return !survivor.ready.Load() })
	if !survivor.try(survivor.spec.LivenessProbe) {
		t.Error("the survivor would be restarted")
	}
	k.start(1, 2)
	awaitVoters()
	signUntilStopped(t, sdk)()

	t.Log("two Pods lose their data")
	for _, p := range k.pods[1:] {
		p.kill()
		p.wipe("data")
	}
	survivor.terminate()
	_, err = survivor.exec("", "signet-1 signet-2\n", "operator", "recover", "--config", "/etc/signet/config/signet.json")
	must(t, err)
	r.Do(t, "DELETE", "/api/v1/namespaces/signet/secrets/signet-join", nil)
	k.start(0, 1, 2)
	k.awaitReady(0)
	out, err = k.pods[0].exec(init.RootToken, "", "operator", "raft", "join-token", "--standing", "signet-0", "signet-1", "signet-2")
	must(t, err)
	r.createSecret("signet-join", map[string]string{"token": string(out)})
	k.syncVolumes()
	awaitVoters()
	signUntilStopped(t, sdk)()
	poll.Eventually(t, "all audit logs verify, with the records of the replaced nodes", func() bool {
		_, err := k.pods[0].exec(init.RootToken, "", "audit", "verify")
		return err == nil
	})
}

// createCertificate makes the Secret signet-tls, and returns its CA.
func createCertificate(t *testing.T, r release, signet string) []byte {
	dir := t.TempDir()
	for _, args := range [][]string{{"ca"}, {"cert", "tls", "signet.signet.svc", "*.signet-internal.signet.svc"}} {
		cmd := exec.Command(signet, append([]string{"tls"}, args...)...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, out)
		}
	}
	data := map[string]string{}
	for _, name := range []string{"ca.crt", "tls.crt", "tls.key"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		data[name] = string(text)
	}
	r.createSecret("signet-tls", data)
	return []byte(data["ca.crt"])
}

// signUntilStopped signs without a pause, and fails the test if a call fails. stop waits for some
// more signatures first.
func signUntilStopped(t *testing.T, sdk *client.Client) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var signed atomic.Int64
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	for range 4 {
		wg.Go(func() {
			for ctx.Err() == nil {
				if _, err := sdk.Transit("transit").Sign(ctx, "k", wire.SignRequest{Input: wire.BytesOf([]byte("text"))}); err != nil && ctx.Err() == nil {
					t.Errorf("after %d signatures: %v", signed.Load(), err)
					return
				}
				signed.Add(1)
			}
		})
	}
	return func() {
		want := signed.Load() + 100
		poll.Eventually(t, "more signatures are made", func() bool { return signed.Load() >= want || t.Failed() })
		cancel()
		wg.Wait()
		t.Logf("%d signatures", signed.Load())
	}
}
